package student

import (
	"slices"
	"time"

	"cohort/cli/humanize"
	"cohort/coordinator/wire"
)

// deadlineNotice returns a line that explains an erasure's deadline, or "" if the deadline is 0 or has passed.
func deadlineNotice(deadline int64) string {
	if deadline < time.Now().UnixMilli() {
		return ""
	}
	return "Models that were trained on this data may serve until " + humanize.FormatDeadline(deadline) + ". The certificate is due by then.\n"
}

// latestDeadline returns the latest deadline of the erasures, or 0 if none has a deadline.
func latestDeadline(students []*wire.ForgottenStudent) (latest int64) {
	for _, s := range students {
		latest = max(latest, s.Deadline)
	}
	return latest
}

// awaitsModels reports whether a model version delays the erasure of a student in r.Students. r.Models covers all erasures.
func awaitsModels(r wire.ForgottenReply) bool {
	isListed := map[string]bool{}
	for _, s := range r.Students {
		isListed[s.ID] = true
	}
	return slices.ContainsFunc(r.Models, func(m wire.BlockingVersion) bool {
		return slices.ContainsFunc(m.Records, func(id string) bool { return isListed[id] })
	})
}
