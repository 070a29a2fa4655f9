package systemtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
)

// awaitScheduledRun records a few answers, and skips to the next scheduled time. That time is a full hour, so a retention
// pass starts together with the runs.
func (s *school) awaitScheduledRun(c *courseLedger, choice int) error {
	schedule, ok := s.view().Schedule(nil, c.pipeline)
	if !ok || schedule.Paused {
		return errNothingToChoose
	}
	err := s.answer(c, choice)
	due := time.UnixMilli(schedule.Next)
	s.shutDownFor(time.Until(due) - 10*time.Second)
	s.eventually("a schedule runs when it is due", func() error {
		if now, _ := s.view().Schedule(nil, c.pipeline); now.Last < schedule.Next || len(now.Waiting) > 0 {
			return fmt.Errorf("the run of %s for %v has not started", c.name, due)
		}
		return nil
	})
	return err
}

// checkWaiting checks that a run does not wait for more answers if a user has started it.
func (s *school) checkWaiting(j *wire.Job) {
	validate, ok := s.view().Stage(nil, j.ID, "validate")
	if !ok || validate.TrainingSkip == nil || !strings.Contains(validate.TrainingSkip.Reason, "min_new") {
		return
	}
	s.logf("    job %s is %s", j.ID, validate.TrainingSkip.Reason)
	if strings.HasPrefix(j.ID, j.Name+"-t") {
		s.violate("a manual run never waits", "%s: %s", j.ID, validate.TrainingSkip.Reason)
	}
}

// retagItems records answers that give the known items another skill, and runs the pipeline with the drift gates.
func (s *school) retagItems(c *courseLedger, choice int) error {
	for _, student := range c.regulars() {
		answers := c.nextAnswers(student, firstAnswers)
		for k := range answers {
			answers[k].Skill = map[string]string{"topic0": "topic1", "topic1": "topic0"}[answers[k].Skill]
		}
		if err := s.recordAnswers(c, student, answers); err != nil {
			return err
		}
	}
	c.checksDrift = true
	return s.runPipeline(c, choice)
}

// acceptDrift follows the advice of the newest run that a drift gate has stopped.
func (s *school) acceptDrift(c *courseLedger, _ int) error {
	hasDrifted := func(j *wire.Job) bool { return strings.Contains(j.Reason, "accept-drift") }
	jobs := s.view().JobsNamed(nil, c.pipeline, 0)
	k := slices.IndexFunc(jobs, hasDrifted)
	if k < 0 {
		return errNothingToChoose
	}
	if _, err := s.api.Retry(s.t.Context(), jobs[k].ID, wire.RetryRequest{AcceptDrift: true}); err != nil {
		return err
	}
	s.settle()
	if j, ok := s.view().Job(nil, jobs[k].ID); ok && hasDrifted(j) {
		s.violate("accepted drift does not stop a run", "%s: %s", j.ID, j.Reason)
	}
	return nil
}

// deleteAllVersions retires a course. Some choices omit a preparation, so the cluster must refuse.
func (s *school) deleteAllVersions(c *courseLedger, choice int) error {
	if choice%4 != 1 {
		_, err := s.api.DeleteSchedule(s.t.Context(), c.pipeline, wire.CheckRequest{})
		s.checkResponse("deletion of a schedule", err)
	}
	if choice%4 != 2 {
		s.checkResponse("stop of a deployment", s.undeploy(c, choice))
	}
	if _, err := s.api.DeleteVersion(s.t.Context(), wire.DeleteVersion{Model: c.name, All: true}); err != nil {
		return err
	}
	c.added.forgetValidated()
	_, isScheduled := s.view().Schedule(nil, c.pipeline)
	if left := s.view().Versions(nil, c.name); len(left) > 0 || isScheduled {
		s.violate("a retired model has no versions and no schedule", "%s has %d versions; scheduled: %t", c.name, len(left), isScheduled)
	}
	return nil
}

// checkUsedVersionsExist checks that neither retention nor a user has deleted a version that is in use.
func (s *school) checkUsedVersionsExist(c *courseLedger) {
	v := s.view()
	m, ok := v.Model(nil, c.name)
	if !ok {
		return
	}
	used := slices.AppendSeq([]int{m.Production, m.Staging, m.Previous}, maps.Values(m.Aliases))
	if d, ok := v.Deployment(nil, c.name); ok {
		used = slices.AppendSeq(used, maps.Keys(d.Jobs))
	}
	for _, n := range used {
		if _, ok := v.Version(nil, c.name, n); n != 0 && !ok {
			s.violate("a version in use exists", "%s@%d was deleted", c.name, n)
		}
	}
}
