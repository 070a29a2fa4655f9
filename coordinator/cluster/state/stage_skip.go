package state

import (
	"encoding/json"
	"slices"

	"cohort/coordinator/wire"
)

// skipStage stops a stage that had too little data, and all stages that depend on it. The job's other stages continue,
// and the job can still succeed. Nothing is cached, so that the next run checks the data again.
func (t *tx) skipStage(s *wire.Stage, why string) {
	result := must(json.Marshal(map[string]string{"skipped": why}))
	t.setStage(*s, func(s *wire.Stage) { s.Result = result })
	t.stopSkipped(s, why)
}

// stopSkipped stops a stage and all stages that depend on it, without failing the job.
func (t *tx) stopSkipped(s *wire.Stage, why string) {
	skipped := map[string]bool{}
	for _, stage := range t.stages(s.Job) { // in order, so that a stage comes after its dependencies
		dependsOnSkipped := slices.ContainsFunc(stage.After, func(name string) bool { return skipped[name] })
		if stage.Name != s.Name && !dependsOnSkipped {
			continue
		}
		reason := "skipped"
		if stage.Name == s.Name {
			reason += ": " + why
		}
		skipped[stage.Name] = true
		t.stopTasks(stage, reason)
		t.setStage(*stage, func(s *wire.Stage) {
			s.Status = wire.Stopped
			s.Reason = reason
			s.Ended = t.now
		})
	}
}
