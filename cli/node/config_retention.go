package node

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

// RetentionSection controls when finished jobs and their files are deleted automatically. See
// `cohort docs retention`.
type RetentionSection struct {
	// Jobs is how long a finished job is kept. `0s` means no age limit. Default: `365d`.
	Jobs string `yaml:"jobs"`
	// Newest is the number of finished jobs that are kept per job name. Starred jobs and jobs that are in use are kept
	// too. 0 means no limit. Default: `1000`.
	Newest *int `yaml:"newest"`
	// Grace is how long new jobs, model versions and files are safe from deletion, except after a student's erasure. The minimum is `1h`.
	// Default: `24h`.
	Grace string `yaml:"grace"`
}

func (r RetentionSection) check(note jobfile.Noter) {
	if d, err := duration.Parse(r.Jobs); r.Jobs != "" && (err != nil || d < 0) {
		note("retention.jobs", "%q is not a duration such as 365d; use 0s for no age limit", r.Jobs)
	}
	if r.Newest != nil && *r.Newest < 0 {
		note("retention.newest", "%d is not a valid number of jobs; use 0 for no limit on the number", *r.Newest)
	}
	if d, err := duration.Parse(r.Grace); r.Grace != "" && (err != nil || d < wire.LeastGrace) {
		note("retention.grace", "%q is not a duration of at least one hour, such as 24h", r.Grace)
	}
}

// rules converts a validated section to retention rules, and fills in the defaults.
func (r RetentionSection) rules() wire.Retention {
	rules := wire.DefaultRetention()
	if d, err := duration.Parse(r.Jobs); err == nil {
		rules.Jobs = d
	}
	if r.Newest != nil {
		rules.Newest = *r.Newest
	}
	if d, err := duration.Parse(r.Grace); err == nil {
		rules.Grace = d
	}
	return rules
}
