package progress

import (
	"time"

	"cohort/cli/humanize"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// waitNoticeDelay is how long a job must wait before the reason is printed.
const waitNoticeDelay = time.Second

// waitNotice delays the message about why a job is waiting, so that short waits print nothing.
type waitNotice struct {
	reason string
	since  time.Time
	said   bool
}

// due returns the message that explains why a job is waiting, once the reason has been unchanged for waitNoticeDelay.
// Later calls return false until the reason changes.
func (p *waitNotice) due(j wire.JobView, now time.Time) (reason string, ok bool) {
	if r := reasonOf(j); r != p.reason {
		*p = waitNotice{reason: r, since: now}
	}
	if p.reason == "" || p.said || j.Status.Final() || now.Sub(p.since) < waitNoticeDelay {
		return "", false
	}
	p.said = true
	return "waiting: " + humanize.OneLine(p.reason), true
}

// waitsToStart reports whether a pending stage has not started yet, as opposed to waiting for a retry.
func waitsToStart(s wire.StageView) bool {
	return s.Reason == "" || phrase.IsWaiting(s.Reason)
}

// reasonOf returns why no stage of a job is running, or "" if a stage is running. It uses the reason of the first stage
// that has not started, or the job's own reason if the job has no stages.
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
