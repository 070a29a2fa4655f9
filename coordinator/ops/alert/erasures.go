package alert

import (
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// cleanupGrace is the time that a coordinator has to clean its disk after it starts. A new coordinator has reported no
// cleanup yet, so old erasures would otherwise be overdue as soon as it joins.
const cleanupGrace = 10 * time.Minute

// findOverdueErasures returns one problem for all overdue erasures, or nil. delay is the rule's delay in milliseconds.
// The problem names only the blockers. isOpen means that the rule already has an incident.
func findOverdueErasures(in Input, delay int64, isOpen bool) []problem {
	requestedBy := in.Now - delay
	blockers := slices.Concat(describeCertificateBlockers(in, requestedBy), describeUncleanDisks(in, requestedBy, isOpen))
	if len(blockers) == 0 {
		return nil
	}
	return []problem{{
		key: "erasure", parts: blockers, since: requestedBy, text: "an erasure is overdue: " + joinFirst(blockers),
		todo: "See the remaining work with \"cohort student forgotten\"",
	}}
}

// describeCertificateBlockers says why overdue erasures have no certificate. The files of an erasure are overdue if it was requested
// by the time requestedBy. So are its models, unless it has a deadline of its own.
func describeCertificateBlockers(in Input, requestedBy int64) []string {
	var unfinished, uncertified []*wire.ForgottenStudent
	for _, s := range in.View.ErasureSummary(nil).Uncertified {
		areFilesDue := s.Requested <= requestedBy
		isCertificateDue := areFilesDue
		if s.Deadline != 0 {
			isCertificateDue = s.Deadline <= in.Now
		}
		if s.Erased == 0 && (areFilesDue || isCertificateDue) {
			unfinished = append(unfinished, s)
		}
		if isCertificateDue {
			uncertified = append(uncertified, s)
		}
	}
	blockers := describeFileBlockers(in.View, unfinished)
	if len(uncertified) == 0 {
		return blockers
	}
	if in.Facts.BlockingReasons != nil {
		for _, reason := range in.Facts.BlockingReasons(uncertified) {
			blockers = append(blockers, shortenLine(reason))
		}
	}
	if len(blockers) == 0 {
		return []string{"the certificate has not been signed: find the cause in the leader's log"}
	}
	return blockers
}

// describeFileBlockers says why files still contain the students of unfinished erasures. It returns nil if there are none.
func describeFileBlockers(v View, students []*wire.ForgottenStudent) (blockers []string) {
	var requests []int64
	for _, s := range students {
		requests = append(requests, s.Requested)
	}
	if len(requests) == 0 {
		return nil
	}
	latest := slices.Max(requests)
	for _, j := range v.OpenJobs() {
		if j.Kind != string(stagekind.Serve) && j.Submitted <= latest {
			blockers = append(blockers, fmt.Sprintf("job %s started before the erasure and has not ended", j.ID))
		}
	}
	if len(blockers) == 0 {
		return []string{"files with the student's data have not been replaced"}
	}
	return blockers
}

// describeUncleanDisks names the coordinators that have not cleaned their disks after a finished erasure that was requested by the
// time requestedBy. cleanupGrace does not apply if an incident is open, so that a restart cannot resolve it.
func describeUncleanDisks(in Input, requestedBy int64, isOpen bool) (blockers []string) {
	erasures := in.View.ErasureSummary(nil)
	isDue := func(s *wire.ForgottenStudent) bool { return s.Requested <= requestedBy }
	cleaned := map[string]uint64{}
	for _, d := range in.View.CleanedDisks() {
		cleaned[d.Coordinator] = d.Through
	}
	for _, c := range in.Facts.Coordinators {
		isMember := c.Raft != ""
		hasGrace := !isOpen && c.Alive && in.Now-c.Since < cleanupGrace.Milliseconds()
		if isMember && !hasGrace && slices.ContainsFunc(erasures.FinishedAfter(cleaned[c.ID]), isDue) {
			blockers = append(blockers, fmt.Sprintf("coordinator %s has not removed the data from its disk", c.ID))
		}
	}
	return blockers
}
