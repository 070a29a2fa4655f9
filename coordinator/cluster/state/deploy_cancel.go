package state

import (
	"cmp"
	"fmt"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// requestingRun returns the run that sends a command, or the zero value if a user sends it.
func (t *tx) requestingRun(c wire.StartDeployment) wire.RunRef {
	if t.level() < featurelevel.CancelledRollouts {
		return wire.RunRef{}
	}
	j := t.job(cmp.Or(c.FromJob, retrainingJob(t, c.Model))) // a retraining does not name itself
	if j == nil || (c.FromJob == "" && !t.view().isReleasing(j.ID, c.Model, c.Version)) {
		return wire.RunRef{}
	}
	return runOf(j)
}

// releaseStage returns the stage that promotes or deploys a version for a job. It returns nil until that stage is ready.
func (v *View) releaseStage(job, model string, number int) *wire.Stage {
	version := versionOf(v.txn, model, number)
	if version == nil {
		return nil
	}
	for _, s := range v.Stages(nil, job) {
		if s.Kind == stagekind.Promote && s.Resolved["manifest"] == version.Manifest {
			return s
		}
	}
	return nil
}

// isReleasing reports whether a job is promoting or deploying a version.
func (v *View) isReleasing(job, model string, number int) bool {
	s := v.releaseStage(job, model, number)
	return s != nil && !s.Status.Final()
}

// stopRun stops a job, and cancels its rollout if no traffic has moved. That is no rollback, so any run may deploy the version again.
// A rollout continues if a user has asked for it, or if another job waits for the same version.
func (t *tx) stopRun(j *wire.Job, reason string) {
	v := t.view()
	for _, d := range v.Deployments(nil) {
		isCancellable := d.Run.Job != "" && d.Next != 0 && d.Share(d.Next) == 0
		if !isCancellable || !v.isReleasing(j.ID, d.Model, d.Next) {
			continue
		}
		alsoWaits := func(other *wire.Job) bool { return other.ID != j.ID && v.isReleasing(other.ID, d.Model, d.Next) }
		if !slices.ContainsFunc(v.OpenJobs(), alsoWaits) {
			t.dropVersion(d, d.Next, wire.Live, "job "+j.ID+" was stopped")
		}
	}
	t.endJob(j, wire.Stopped, reason)
}

// DescribeStoppedRollout says what has become of a job's rollout since before, the state in which a user asked to stop the job. It
// returns "" if the job had no rollout.
func (v *View) DescribeStoppedRollout(before *View, job string) string {
	for _, old := range before.Deployments(nil) {
		version := old.Next
		if version == 0 && old.Run.Job == job {
			version = old.Base()
		}
		d, ok := v.Deployment(nil, old.Model)
		if !ok || before.releaseStage(job, old.Model, version) == nil {
			continue
		}
		name := fmt.Sprintf("%s@%d", d.Model, version)
		m, _ := v.Model(nil, d.Model)
		switch {
		case d.Next == version:
			return fmt.Sprintf(`the rollout of %s continues; to roll it back, run "cohort deploy rollback %s"`, name, d.Model)
		case d.Share(version) == 0:
			return fmt.Sprintf("the rollout of %s was cancelled, and no traffic has moved", name)
		case d.Previous == 0 && m.Previous == 0:
			return fmt.Sprintf(`%s already has all traffic; to stop serving it, run "cohort deploy stop %s"`, name, d.Model)
		}
		return fmt.Sprintf(`%s already has all traffic; to roll it back, run "cohort deploy rollback %s"`, name, d.Model)
	}
	return ""
}
