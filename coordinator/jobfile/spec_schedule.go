package jobfile

import (
	"cmp"

	"cohort/coordinator/cron"
	"cohort/dataplane/support/duration"
)

// Overlap and catch-up policies.
const (
	OverlapSkip  = "skip"
	OverlapQueue = "queue"
	OverlapStop  = "stop"
	CatchupNone  = "none"
	CatchupLast  = "last"
	CatchupAll   = "all"
)

// Filled returns s with the defaults filled in: zone UTC, catchup last and overlap skip.
func (s ScheduleSpec) Filled() ScheduleSpec {
	s.Zone = cmp.Or(s.Zone, "UTC")
	s.Catchup = cmp.Or(s.Catchup, CatchupLast)
	s.Overlap = cmp.Or(s.Overlap, OverlapSkip)
	return s
}

// Line returns the parsed cron expression in its time zone.
func (s ScheduleSpec) Line() (cron.Line, error) {
	zone, err := cron.Zone(s.Zone)
	if err != nil {
		return cron.Line{}, err
	}
	return cron.Parse(s.Cron, zone)
}

// Deadline takes a run's scheduled time and returns the time by which the run should end, or 0 if there is no deadline.
// Both times are in Unix milliseconds.
func (s ScheduleSpec) Deadline(at int64) int64 {
	d, err := duration.Parse(s.FinishBy)
	if err != nil {
		return 0
	}
	return at + d.Milliseconds()
}

func (d *decoder) checkSchedule(s ScheduleSpec) {
	if s == (ScheduleSpec{}) {
		return
	}
	if _, err := cron.Zone(s.Zone); err != nil {
		d.errorAt("schedule.zone", "%v", err)
		s.Zone = ""
	}
	if s.Cron == "" {
		d.errorAt("schedule.cron", `is missing: set five fields such as "0 3 * * 1"`)
	} else if _, err := s.Line(); err != nil {
		d.errorAt("schedule.cron", "%v", err)
	}
	if s.Catchup != "" {
		d.oneOf("schedule.catchup", s.Catchup, CatchupNone, CatchupLast, CatchupAll)
	}
	if s.Overlap != "" {
		d.oneOf("schedule.overlap", s.Overlap, OverlapSkip, OverlapQueue, OverlapStop)
	}
	d.checkDuration("schedule.finish_by", s.FinishBy)
}

// ScheduleSpec runs the job periodically. Every kind of job except `import` can have a schedule.
// `schedule: "0 3 * * 1"` is shorthand for a section that sets only `cron`. See `cohort docs schedules`.
type ScheduleSpec struct {
	// Cron is a cron expression with five fields, or a shorthand such as `@daily`.
	Cron string `yaml:"cron" json:"cron,omitempty"`
	// Zone is the IANA time zone of the cron expression. Default: `UTC`.
	Zone string `yaml:"zone" json:"zone,omitempty"`
	// Catchup specifies which missed runs are started later: `last`, `none` or `all`. Default: `last`.
	Catchup string `yaml:"catchup" json:"catchup,omitempty"`
	// Overlap specifies what happens if the previous run is still active: `skip` the new run, `queue` it, or `stop` the
	// previous run. Default: `skip`.
	Overlap string `yaml:"overlap" json:"overlap,omitempty"`
	// FinishBy is the deadline of a run, as a duration after its scheduled time. A late run causes a warning.
	FinishBy string `yaml:"finish_by" json:"finish_by,omitempty"`
	// MinNew makes a pipeline's scheduled run skip its training until the new answers are this fraction of the answers
	// at the last training run, such as `0.05`. Manual runs never wait, and neither do runs after an erasure or a change
	// of the settings, the exclusions or the production version. Default: any new answer is enough.
	MinNew float64 `yaml:"min_new,omitempty" json:"min_new,omitempty"`
	// MaxWait limits the waiting of `min_new`: once the last training run is this old, any new answer is enough. It is a
	// number of calendar days, such as `7d`, or a duration, such as `36h`. Default: `7d`.
	MaxWait string `yaml:"max_wait,omitempty" json:"max_wait,omitempty"`
}
