package progress

import (
	"strings"
	"time"

	"cohort/coordinator/wire"
)

// idleFor is how long a job must have waited before its reason is said.
const idleFor = time.Second

// A patience holds back reasons that are gone in a moment.
type patience struct {
	reason string
	since  time.Time
	said   bool
}

// due answers the reason that a job waits for, once, when it has lasted.
func (p *patience) due(j wire.JobView, now time.Time) (reason string, ok bool) {
	if r := reasonOf(j); r != p.reason {
		*p = patience{reason: r, since: now}
	}
	if p.reason == "" || p.said || j.Status.Final() || now.Sub(p.since) < idleFor {
		return "", false
	}
	p.said = true
	return "waiting: " + OneLine(p.reason), true
}

// waitsToStart tells a stage that has not begun from one that is tried again.
func waitsToStart(s wire.StageView) bool {
	return s.Reason == "" || strings.HasPrefix(s.Reason, "waits")
}

// reasonOf is why nothing of a job runs: its own reason, or that of the first
// stage that has not begun.
func reasonOf(j wire.JobView) string {
	if len(j.Stages) == 0 {
		return j.Reason
	}
	first := ""
	for _, s := range j.Stages {
		switch {
		case s.Status == wire.Running:
			return ""
		case s.Status == wire.Pending && first == "" && waitsToStart(s):
			first = s.Name + " " + s.Reason
		}
	}
	return first
}
