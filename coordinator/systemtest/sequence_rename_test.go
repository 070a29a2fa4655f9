package systemtest

import (
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// pipelineNames returns the names that a course's pipeline can have. They are few, so that renames also return to former names.
func (c *courseLedger) pipelineNames() []string {
	return []string{c.name, c.name + "_b", c.name + "_c"}
}

// pipelineRuns returns the runs of a course's pipeline under all its names.
func (s *school) pipelineRuns(c *courseLedger) (jobs []*wire.Job) {
	for _, name := range c.pipelineNames() {
		jobs = append(jobs, s.view().JobsNamed(nil, name, 0)...)
	}
	return jobs
}

// feederOf returns the name of the pipeline that feeds a course's model, or "".
func (s *school) feederOf(c *courseLedger) string {
	if feed, ok := s.view().Feed(nil, c.name); ok {
		return feed.Pipeline
	}
	return ""
}

// renamePipeline deletes the course's schedule, and runs its file under another name. An export gets new answers. Odd choices
// promote nothing.
func (s *school) renamePipeline(c *courseLedger, choice int) error {
	mustTakeOver := s.hurried == 0 && s.steadyVersion(c.name) != 0 && s.isFedByNewestFile(c)
	_, err := s.api.DeleteSchedule(s.t.Context(), c.pipeline, wire.CheckRequest{})
	s.checkResponse("deletion of a schedule", err)
	others := slices.DeleteFunc(c.pipelineNames(), func(name string) bool { return name == c.pipeline })
	c.pipeline = choose(choice/2, others...)
	c.wasRenamed = true
	if len(c.exported) > 0 || len(c.added.editions) > 0 {
		err = s.extendExport(c, choice)
	} else {
		err = s.runFile(c, withGate(c.jobFile(choice, ""), choice))
	}
	if err == nil && mustTakeOver {
		s.checkTakeover(c)
	}
	return err
}

// isFedByNewestFile reports whether the current dataset is from the newest run of the course's schedule.
func (s *school) isFedByNewestFile(c *courseLedger) bool {
	schedule, isScheduled := s.view().Schedule(nil, c.pipeline)
	feed, isFed := s.view().Feed(nil, c.name)
	if !isScheduled || !isFed || len(feed.Datasets) == 0 {
		return false
	}
	return feed.Datasets[0].Job == schedule.Run && c.added.validated == len(c.added.editions)
}

func (s *school) checkTakeover(c *courseLedger) {
	s.settle()
	schedule, _ := s.view().Schedule(nil, c.pipeline)
	validate, _ := s.view().Stage(nil, schedule.Run, "validate")
	if got := s.feederOf(c); validate.Status == wire.Done && got != c.pipeline {
		s.violate("a renamed pipeline feeds its model", "got %s, want %s; loss: %+v", got, c.pipeline, validate.Loss)
	}
}

// withGate gives a job file a gate that no model passes, if the choice is odd.
func withGate(spec string, choice int) string {
	return strings.Replace(spec, "improvement: 0", choose(choice, "improvement: 0", "improvement: 0.9"), 1)
}
