package quality

import (
	"fmt"

	"cohort/dataplane"
)

// maxCopied is the fraction of the added events that may copy accepted events. With coarse times, late retries look like copies.
const maxCopied = 0.5

// copyCounts counts the events that a dataset has gained, and those of them that are further copies of an accepted event.
type copyCounts struct {
	isCounted     bool // see PartInput.CountsCopies
	added, copied int64
	late          int64 // added events before their student's last accepted time
}

// copyKey is what an event and its copy have in common. It omits the ID, which a reload changes.
type copyKey struct {
	answer  uint64 // see answerKey
	skill   uint32
	correct bool
}

// countCopies compares the student's events time by time, so that a regrade or a retag adds nothing. It skips the student's last
// accepted time, because a log with dates but no times may still be adding to that day.
func (c *comparer) countCopies(s *checkedStudent) {
	accepted := c.accepted.events
	from := 0
	for rest := c.kept; len(rest) > 0; {
		time := s.events[rest[0].index].Time
		n := 1
		for n < len(rest) && s.events[rest[n].index].Time == time {
			n++
		}
		from = skipEventsBefore(accepted, from, time)
		to := skipEventsBefore(accepted, from, time+1)
		isLastAccepted := from < to && to == len(accepted)
		if added := int64(n - (to - from)); added > 0 && !isLastAccepted {
			c.copies.added += added
			c.copies.late += added * oneIf(to < len(accepted))
			surplus := min(added, c.countSurplus(s, rest[:n], from, to))
			if 2*surplus >= int64(to-from) { // a reload repeats most events of a time, whereas late retries on a date repeat few
				c.copies.copied += surplus
			}
		}
		rest = rest[n:]
	}
}

// skipEventsBefore returns the first index from k on whose event is not before a time.
func skipEventsBefore(events []dataplane.Event, k int, time int64) int {
	for k < len(events) && events[k].Time < time {
		k++
	}
	return k
}

// countSurplus returns how many of the kept events are further copies of the student's accepted events with the indices [from, to).
func (c *comparer) countSurplus(s *checkedStudent, kept []keptEvent, from, to int) (surplus int64) {
	if from == to {
		return 0
	}
	c.unmatched = dataplane.Emptied(c.unmatched)
	for k := from; k < to; k++ {
		c.unmatched[copyKey{c.accepted.keys[k], c.accepted.skills[k], c.accepted.events[k].Correct}]++
	}
	for _, e := range kept {
		key := copyKey{e.key, s.skills[e.index], s.events[e.index].Correct}
		n, isAccepted := c.unmatched[key]
		if n > 0 {
			c.unmatched[key]--
		} else if isAccepted {
			surplus++
		}
	}
	return surplus
}

// finding fails if most added events are copies. After a failed run, only the late events count, because later nights would otherwise
// dilute the copies until they pass.
func (n copyCounts) finding(followsFailure bool) finding {
	if n.copied < minNewRows {
		return finding{}
	}
	of := n.added
	noun := "added event"
	if followsFailure {
		of = n.late
		noun = "late event"
	}
	return finding{
		gate:    gateRate,
		name:    "added events that copy accepted events",
		value:   ratioOf(n.copied, of),
		bound:   maxCopied,
		notable: true,
		text: fmt.Sprintf("%s of %s are copies of accepted events, as if rows were loaded again with new IDs",
			groupDigits(n.copied), plural(of, noun)),
	}
}

// FailsForCopies reports whether the dataset has too many copies of accepted events, once all parts are merged.
func (c *Check) FailsForCopies() bool { return c.copies.finding(c.in.FollowsFailure).fails() }
