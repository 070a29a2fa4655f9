package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// maxSetbacks is how many setbacks the state remembers. It drops the oldest first.
const maxSetbacks = 32

// logClock follows the timestamps of the commands, to find the periods in which the leader's clock may have been
// behind. All times are Unix milliseconds.
type logClock struct {
	Time     int64     `json:"time_ms"`            // the latest timestamp since the newest setback
	Setbacks []setback `json:"setbacks,omitempty"` // oldest first
}

// setback is a backward step of the timestamps by more than clockSkew. Either the clock has been behind since, or it was
// ahead before. In the second case, the setback only delays the deletion of jobs.
type setback struct {
	Index uint64 `json:"index"`   // Raft index of the first command after the step
	From  int64  `json:"from_ms"` // the time before the step
	// Recovered is the timestamp of the first command that was no longer behind From, or 0 if there is none yet.
	Recovered int64 `json:"recovered_ms,omitempty"`
}

// isBehind reports whether a timestamp is more than clockSkew earlier than the time before the setback.
func (s setback) isBehind(at int64) bool { return at < s.From-clockSkew }

// endsAt reports whether a command with the given timestamp would end the setback.
func (s setback) endsAt(now int64) bool { return s.Recovered == 0 && !s.isBehind(now) }

// after returns the clock after a command with the given Raft index and timestamp. It marks the setbacks that the
// timestamp ends as recovered. It adds a setback if the timestamp is more than clockSkew behind c.Time. It does not
// modify the elements of c.Setbacks, which older views share.
func (c logClock) after(index uint64, now int64) logClock {
	if now == 0 { // the command has no timestamp
		return c
	}
	for k, s := range c.Setbacks {
		if s.endsAt(now) {
			c.Setbacks = slices.Clone(c.Setbacks)
			c.Setbacks[k].Recovered = now
		}
	}
	candidate := setback{Index: index, From: c.Time}
	if !candidate.isBehind(now) {
		c.Time = max(c.Time, now)
		return c
	}
	kept := lastElements(c.Setbacks, maxSetbacks-1) // leaves room for the new setback
	return logClock{Time: now, Setbacks: append(slices.Clone(kept), candidate)}
}

func (v *View) setbacks() []setback {
	if m := firstRecord[meta](v.txn, tableMeta, "id", "meta"); m != nil {
		return m.Clock.Setbacks
	}
	return nil
}

// LatestEnd returns the time from which a finished job's age is counted. If the job ended after the leader's clock was
// set back, and the clock has recovered since, that is the time of the recovery. Times are Unix milliseconds.
func (v *View) LatestEnd(j *wire.Job, now int64) int64 {
	end := max(j.Ended, j.Submitted) // the clock may have been set back while the job ran
	for _, s := range v.setbacks() {
		endedDuringSetback := j.ModifyIndex >= s.Index && s.isBehind(j.Ended)
		if !endedDuringSetback {
			continue
		}
		recovered := s.Recovered
		if s.endsAt(now) {
			recovered = now
		}
		end = max(end, recovered)
	}
	return end
}

// ClockHasRecovered reports whether a command with the timestamp now, in Unix milliseconds, would end a setback that is
// still open.
func (v *View) ClockHasRecovered(now int64) bool {
	return slices.ContainsFunc(v.setbacks(), func(s setback) bool { return s.endsAt(now) })
}
