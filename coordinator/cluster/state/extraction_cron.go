package state

import (
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// extractionCron returns the value of wire.Assignment.Cron. It is not among the stage's settings, because editing the schedule
// would then start another series of extractions.
func (v *View) extractionCron(j *wire.Job, s *wire.Stage) string {
	if s.Kind != stagekind.Extract || v.Level() < featurelevel.RecordedGaps {
		return ""
	}
	schedule, ok := v.Schedule(nil, j.Name)
	if !ok {
		return ""
	}
	return schedule.When.Cron
}
