package state

import (
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// checkRegisterOnly refuses a register-only job's request to promote or deploy a version. job is empty for a user's request. The
// gates come first, so that they decide how the job ends.
func (t *tx) checkRegisterOnly(model string, version int, job string) *wire.Error {
	j := t.job(job)
	v := t.version(model, version)
	if j == nil || !j.RegisterOnly || v == nil {
		return nil
	}
	if v.Stage == wire.Production {
		return refuseWith(wire.CodePostponed, "%s", ExplainInProduction(v))
	}
	if err := t.checkUsable(v); err != nil {
		return err
	}
	if err := t.checkUnattended(v, true); err != nil {
		return err
	}
	if _, err := t.checkGates(t.model(model), v); err != nil && err.Code == wire.CodeGate {
		return err
	}
	return refuseWith(wire.CodePostponed, "%s", t.view().AdviseOnRelease(v, job))
}

// AdviseOnRelease names the commands that release a register-only job's version, which has passed its gates.
func (v *View) AdviseOnRelease(version *wire.ModelVersion, job string) string {
	lead := "the job is register-only; to release the version, "
	if j, ok := v.Job(nil, job); ok && j.ByResearcher {
		lead += "an operator must "
	}
	command := fmt.Sprintf(`"cohort model promote %s@%d"`, version.Model, version.Version)
	incoming := 0
	if d, ok := v.Deployment(nil, version.Model); ok && d.Status != wire.Ended {
		command = fmt.Sprintf(`"cohort deploy start %s@%d%s"`, version.Model, version.Version, v.canaryFlagOf(job, d))
		incoming = d.Next
	}
	steps := "run " + command
	if !version.Starter && (incoming != 0 || v.needsReevaluation(version)) {
		steps = fmt.Sprintf(`run "cohort job retry %s --from %s", and then %s`, job, evaluateStage, command)
	}
	switch incoming {
	case 0:
		return lead + steps
	case version.Version:
		return fmt.Sprintf(`%sfinish its rollout with "cohort deploy promote %s"`, lead, version.Model)
	}
	return fmt.Sprintf("%swait for the rollout of %s@%d, %s", lead, version.Model, incoming, steps)
}

// refuseOldBaseline refuses a version whose evaluation e did not compare it with the production version. The file of a register-only job
// may not have the job's settings, so that job must be retried instead.
func (t *tx) refuseOldBaseline(m *wire.Model, v *wire.ModelVersion, e *wire.Evaluation) *wire.Error {
	compared := fmt.Sprintf("version %d of model %s was compared with %s", v.Version, m.Name, describeVersion(e.Baseline))
	job, _, _ := strings.Cut(e.ID, "/")
	j := t.job(job)
	if t.level() < featurelevel.ReleaseAdvice || j == nil || !j.RegisterOnly || !t.view().needsReevaluation(v) {
		return refuseWith(wire.CodeConflict, "%s, but in production is %s: evaluate it again", compared, describeVersion(m.Production))
	}
	advice := t.view().AdviseOnRelease(v, job)
	if d, ok := t.view().Deployment(nil, m.Name); ok && d.Next == v.Version { // the advice would be to repeat the refused command
		advice = fmt.Sprintf(`run "cohort job retry %s --from %s", which names the command that releases the version`, job, evaluateStage)
	}
	return refuseWith(wire.CodeConflict, "%s, but production now has %s: %s; the schedule's next run may replace the version",
		compared, describeVersion(m.Production), advice)
}

// canaryFlagOf returns the flag that gives a release the canary that a job has asked for, or "" if it needs none.
func (v *View) canaryFlagOf(job string, d *wire.Deployment) string {
	const canary = "canary"
	for _, s := range v.Stages(nil, job) {
		var set wire.PromoteSettings
		if s.Kind != stagekind.Promote || json.Unmarshal(s.Settings, &set) != nil || set.Deploy == nil {
			continue
		}
		if set.Deploy.Strategy == canary && d.Spec.Strategy != canary {
			return " --strategy " + canary
		}
	}
	return ""
}

// ExplainInProduction says why a register-only job has nothing to release.
func ExplainInProduction(v *wire.ModelVersion) string {
	return fmt.Sprintf("%s@%d is already in production, and the job is register-only", v.Model, v.Version)
}
