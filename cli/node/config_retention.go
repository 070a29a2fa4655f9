package node

import (
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// RetentionSection is the retention section of a coordinator's configuration file. An empty value selects the default.
type RetentionSection struct {
	Jobs   string `yaml:"jobs"`   // how long a finished job is kept; 0s keeps it forever
	Newest *int   `yaml:"newest"` // maximum number of finished jobs kept per name; 0 means no limit
	Grace  string `yaml:"grace"`  // minimum age of anything that is removed
}

func (r RetentionSection) check(note jobfile.Noter) {
	if d, err := time.ParseDuration(r.Jobs); r.Jobs != "" && (err != nil || d < 0) {
		note("retention.jobs", "%q is no duration such as 8760h; 0s keeps them for ever", r.Jobs)
	}
	if r.Newest != nil && *r.Newest < 0 {
		note("retention.newest", "%d is no number of jobs; 0 keeps them all", *r.Newest)
	}
	if d, err := time.ParseDuration(r.Grace); r.Grace != "" && (err != nil || d < wire.LeastGrace) {
		note("retention.grace", "%q is no duration of an hour or more, such as 24h", r.Grace)
	}
}

// rules converts a section that has passed check.
func (r RetentionSection) rules() wire.Retention {
	rules := wire.DefaultRetention()
	if d, err := time.ParseDuration(r.Jobs); err == nil {
		rules.Jobs = d
	}
	if r.Newest != nil {
		rules.Newest = *r.Newest
	}
	if d, err := time.ParseDuration(r.Grace); err == nil {
		rules.Grace = d
	}
	return rules
}
