package consensus

import "time"

// Timings are Raft's timeouts. A shorter heartbeat timeout detects a lost leader sooner, but causes more idle traffic
// and needless elections on busy machines.
type Timings struct {
	Heartbeat time.Duration // a follower that gets no heartbeat for this long starts an election
	Election  time.Duration // a candidate that is not elected within this time starts another election
	Lease     time.Duration // a leader that cannot reach a majority for this long steps down
	Commit    time.Duration // maximum delay until followers learn the commit index if there are no new entries
}

// The default and the maximum of the timeout multiplier, which operators can configure.
const (
	DefaultMultiplier = 2
	MaxMultiplier     = 10
)

// shortestTimeout is the election timeout with multiplier 1. An idle machine responds to a heartbeat in less than a
// tenth of this time.
const shortestTimeout = 250 * time.Millisecond

// DefaultTimings returns timings that elect a new leader in about a second. They also keep the leader stable on a
// machine whose cores are all busy, where a process may be paused for 300 ms.
func DefaultTimings() Timings { return MultipliedTimings(DefaultMultiplier) }

// MultipliedTimings returns the timings for a multiplier from 1 to MaxMultiplier. The lease has the maximum length
// that Raft allows. With a shorter lease, a leader whose process was briefly paused would step down although no
// follower had timed out.
func MultipliedTimings(by int) Timings {
	t := time.Duration(by) * shortestTimeout
	return Timings{Heartbeat: t, Election: t, Lease: t, Commit: 10 * time.Millisecond}
}

// Stall returns the time after which a disk write counts as stalled. A stall triggers an election, so the threshold is
// much longer than an election takes.
func (t Timings) Stall() time.Duration { return max(5*time.Second, 4*t.Election) }

// Stuck returns the time after which a member that makes no progress counts as stuck, whatever the cause. It is well above
// the ten seconds for which Raft may pause the replication to a member after failures.
func (t Timings) Stuck() time.Duration { return 4 * t.Stall() }
