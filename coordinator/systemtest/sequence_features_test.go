package systemtest

import (
	"fmt"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func (c *courseLedger) featurePipeline() string { return "features-" + c.name }

// featureFile returns a feature pipeline that reads the course's attempts at the same times as the course's pipeline.
func (c *courseLedger) featureFile(more string) string {
	const file = "name: %s\nkind: features\ncourse: %s\nschedule: 0 3 28 * *\nsource: {kind: attempts}\n%s\n"
	return fmt.Sprintf(file, c.featurePipeline(), c.name, more)
}

// runFeatures stores and runs the course's feature pipeline. It reads the first export, so its dataset would shorten the histories.
func (s *school) runFeatures(c *courseLedger, choice int) error {
	if c.countAnswers() == 0 {
		return errNothingToChoose
	}
	isIdle := s.hold.heldStage() == "" && s.hurried == 0 && s.unfinishedWork() == nil
	spec := c.featureFile(choose(choice, "", "features: {cut: run}\n") + s.uploadAnswers(c.exported))
	if _, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{Spec: spec}); err != nil {
		s.violate("a valid job file is accepted", "%v", err)
		return err
	}
	job, err := s.api.TriggerSchedule(s.t.Context(), c.featurePipeline())
	if err != nil || !isIdle {
		return err
	}
	s.settle()
	s.checkFeatureRun(c, job.ID)
	return nil
}

// checkFeatureRun compares the current feature set with the ledger, and checks that no model is fed by the run.
func (s *school) checkFeatureRun(c *courseLedger, job string) {
	set, err := s.api.Feature(s.t.Context(), c.featurePipeline())
	if diff := gocmp.Diff(c.countAnswers(), int(set.Events)); diff != "" {
		s.violate("features count the acknowledged answers", "job %s, error %v (-want +got):\n%s", job, err, diff)
	}
	for _, feed := range s.view().Feeds() {
		if feed.Pipeline == c.featurePipeline() || (len(feed.Datasets) > 0 && feed.Datasets[0].Job == job) {
			s.violate("a feature run feeds no model", "job %s, feed %+v", job, feed)
		}
	}
}

func (s *school) runWithoutFeatures(c *courseLedger, choice int) error {
	return s.runFile(c, c.jobFile(choice, s.uploadEdition(c))+"features: {skip: true}\n")
}
