package node

import (
	"fmt"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/support/duration"
)

// ErasureSection controls when models are retrained after a student's erasure. See `cohort docs erasure`.
type ErasureSection struct {
	// Deadline is how long after an erasure request the model versions that were trained on the student may remain, so that
	// scheduled runs can replace them. Use three intervals of the schedule, such as `21d`, on every coordinator. A change applies
	// only to later requests. `0s` retrains at once. Default: `0s`.
	Deadline string `yaml:"deadline"`
}

// ParseErasureDeadline parses the value of erasure.deadline. An empty text means no deadline.
func ParseErasureDeadline(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := duration.Parse(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a duration such as 21d; use 0s to retrain at once", text)
	}
	return d, nil
}

func (e ErasureSection) check(note jobfile.Noter) {
	if _, err := ParseErasureDeadline(e.Deadline); err != nil {
		note("erasure.deadline", "%v", err)
	}
}

// deadline returns the deadline of a validated section.
func (e ErasureSection) deadline() time.Duration {
	d, _ := ParseErasureDeadline(e.Deadline)
	return d
}
