package systemtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// retryOldRun retries one of the pipeline's runs other than the newest, from a stage that leads to a new comparison with production.
func (s *school) retryOldRun(c *courseLedger, choice int) error {
	runs := s.view().JobsNamed(nil, c.pipeline, 0)
	if len(runs) < 2 {
		return errNothingToChoose
	}
	_, err := s.api.Retry(s.t.Context(), choose(choice, runs[1:]...).ID, wire.RetryRequest{From: "evaluate"})
	return err
}

// stopDuringRollout runs the pipeline while no replica can become ready, and stops the run once its rollout has begun.
func (s *school) stopDuringRollout(c *courseLedger, choice int) error {
	s.settle()
	s.hold.replicas.Store(true)
	defer s.hold.replicas.Store(false)
	if err := s.runPipeline(c, choice); err != nil {
		return err
	}
	job := s.view().JobsNamed(nil, c.pipeline, 1)[0].ID
	incoming := 0
	err := pollFor(30*time.Second, func() error {
		v := s.view()
		j, _ := v.Job(nil, job)
		incoming = awaitedVersion(v, c.name, j)
		if incoming == 0 && !j.Status.Final() {
			return errors.New("the rollout has not begun")
		}
		return nil
	})
	if err != nil || incoming == 0 {
		return errNothingToChoose
	}
	if _, err := s.api.Stop(s.t.Context(), c.pipeline, wire.StopRequest{}); err != nil {
		return err
	}

	const invariant = "a stop cancels the job's rollout"
	d, _ := s.view().Deployment(nil, c.name)
	if d.Status == wire.Ended { // no other version was serving
		c.settings = s.deploymentSettings(c)
	}
	if d.Next == incoming {
		s.violate(invariant, "%s@%d is still being rolled out after the stop of %s", c.name, incoming, job)
	}
	m, _ := s.view().Model(nil, c.name)
	if slices.ContainsFunc(m.Rollbacks, func(r wire.Rollback) bool { return r.Version == incoming }) {
		s.violate(invariant, "the stop of %s counts as a rollback of %s@%d", job, c.name, incoming)
	}
	return nil
}

// awaitedVersion returns the version that a job has registered and is rolling out without traffic, or 0.
func awaitedVersion(v *state.View, model string, j *wire.Job) int {
	d, isDeployed := v.Deployment(nil, model)
	deploy, deploys := v.Stage(nil, j.ID, "deploy")
	if !isDeployed || !deploys || deploy.Status != wire.Running || d.Started < deploy.Started || d.Share(d.Next) > 0 {
		return 0
	}
	version, ok := v.Version(nil, model, d.Next)
	if !ok || version.Manifest != deploy.Resolved["manifest"] || version.Stage == wire.Production {
		return 0
	}
	return d.Next
}

// checkLaterRunsWin checks that no run has replaced, during the step, a version that a later regular run had released.
func (s *school) checkLaterRunsWin(c *courseLedger) {
	now := s.view()
	for _, change := range now.History(nil, c.name) {
		isByRun := strings.HasPrefix(change.Reason, "blue-green") || strings.HasPrefix(change.Reason, "the gates of job")
		if change.Index <= s.before.Index() || change.To != wire.Production || !isByRun {
			continue
		}
		releasers := slices.DeleteFunc(s.pipelineRuns(c), func(j *wire.Job) bool {
			return !s.ranDuringStep(j) || versionOfStage(now, j.ID, "register") != change.Version
		})
		if len(releasers) == 0 {
			continue
		}
		run := slices.MaxFunc(releasers, func(a, b *wire.Job) int { return cmp.Compare(a.Reading.SubmitIndex, b.Reading.SubmitIndex) })
		for _, j := range s.before.JobsNamed(nil, run.Name, 0) {
			isLater := j.Reading.SubmitIndex > run.Reading.SubmitIndex && s.before.IsRegularRun(j)
			if isLater && change.Before != 0 && versionOfStage(s.before, j.ID, "deploy") == change.Before {
				s.violate("a run does not replace a later run's version", "%s has replaced %s@%d of %s", run.ID, c.name, change.Before, j.ID)
			}
		}
	}
}

// versionOfStage returns the version that a stage's result names, or 0.
func versionOfStage(v *state.View, job, stage string) int {
	var result struct{ Version int }
	s, ok := v.Stage(nil, job, stage)
	if !ok || json.Unmarshal(s.Result, &result) != nil {
		return 0
	}
	return result.Version
}
