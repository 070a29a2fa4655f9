package consensus

import "time"

// Timings are Raft's timeouts. With a shorter heartbeat a lost leader is noticed sooner, at
// the cost of more traffic while idle, and of elections on machines that are busy.
type Timings struct {
	Heartbeat time.Duration // a follower that gets no heartbeat for so long starts an election
	Election  time.Duration // a candidate that is not elected within it starts another election
	Lease     time.Duration // a leader that cannot reach a majority for so long steps down
	Commit    time.Duration // the longest time until followers learn what was committed, without new entries
}

// The multiplier of the timings, as an operator sets it.
const (
	DefaultMultiplier  = 2
	GreatestMultiplier = 10
)

// shortestTimeout is the election timeout with multiplier 1. A quiet machine answers heartbeats in less
// than a tenth of it.
const shortestTimeout = 250 * time.Millisecond

// DefaultTimings returns timings that elect a new leader in about a second, and keep the leader on a
// machine whose cores are all busy: there a process may not run for 300 ms.
func DefaultTimings() Timings { return MultipliedTimings(DefaultMultiplier) }

// MultipliedTimings returns the timings for a multiplier from 1 to GreatestMultiplier. The lease is as
// long as Raft allows: a leader whose process has not run for a moment finds that nobody has answered
// it, and would step down although its followers still wait for it.
func MultipliedTimings(by int) Timings {
	t := time.Duration(by) * shortestTimeout
	return Timings{Heartbeat: t, Election: t, Lease: t, Commit: 10 * time.Millisecond}
}

// Stall returns the time after which a write to the disk has stalled. It is far longer than an election, which is the remedy.
func (t Timings) Stall() time.Duration { return max(5*time.Second, 4*t.Election) }
