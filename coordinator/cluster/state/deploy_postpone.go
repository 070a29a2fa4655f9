package state

import (
	"cmp"
	"fmt"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// checkPostponed returns an error with wire.CodePostponed if a pipeline must leave a version to a later run: a rollout is in
// progress, or production has changed since the evaluation. A failed gate takes precedence, so that no rollout hides a bad model.
func (t *tx) checkPostponed(v *wire.ModelVersion, isFromPipeline bool, job string) *wire.Error {
	isUsable := t.checkUsable(v) == nil
	if !isFromPipeline || !isUsable || t.level() < featurelevel.PostponedRuns {
		return nil
	}
	m := t.model(v.Model)
	var refused *wire.Error
	if v.Stage != wire.Production {
		_, refused = t.checkGates(m, v)
	}
	failsGate := refused != nil && refused.Code == wire.CodeGate
	hasOldBaseline := refused != nil && !failsGate
	d := t.deployment(v.Model)
	isRollingOut := d != nil && d.Next != 0
	advice := t.adviseOnPostponed(v, job)
	switch {
	case isRollingOut && d.Next == v.Version && d.Auto: // the request is already being fulfilled
		return nil
	case isRollingOut && failsGate:
		return refused
	case isRollingOut && advice != "":
		return refuseWith(wire.CodePostponed, "%s@%d is being rolled out; after the rollout, %s", v.Model, d.Next, advice)
	case isRollingOut:
		return refuseWith(wire.CodePostponed, "%s", wire.DescribeRolloutWait(v.Model, d.Next))
	case hasOldBaseline && weightsInProduction(t.Txn, v.Model) != "": // no later run could compare with lost weights
		return refuseWith(wire.CodePostponed, "%s@%d entered production after the evaluation; %s",
			m.Name, m.Production, cmp.Or(advice, "the next run compares with it"))
	}
	return nil
}

// adviseOnPostponed names the command that completes a postponed job. It returns "" if the job's schedule starts another run.
func (t *tx) adviseOnPostponed(v *wire.ModelVersion, job string) string {
	j := t.job(job)
	if j == nil || t.level() < featurelevel.PostponedAdvice {
		return ""
	}
	if _, isScheduled := t.view().Schedule(nil, j.Schedule); isScheduled {
		return ""
	}
	from := evaluateStage
	if v.Starter {
		from = jobfile.StarterStage
	}
	return fmt.Sprintf(`run "cohort job retry %s --from %s"`, job, from)
}

// needsReevaluation reports whether a candidate was compared with another version than the production version. The two may have
// the same weights.
func (v *View) needsReevaluation(candidate *wire.ModelVersion) bool {
	if v.Level() < featurelevel.PostponedRuns || weightsInProduction(v.txn, candidate.Model) == "" {
		return false
	}
	e, ok := v.Evaluation(nil, candidate.NewestEvaluation())
	return ok && e.Baseline != v.productionOf(candidate.Model)
}
