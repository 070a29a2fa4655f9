package train

import (
	"time"

	"cohort/coordinator/wire"
)

// roundStats tracks a member's steps, losses and recoveries across rounds.
type roundStats struct {
	membership    wire.Membership
	lastStep      time.Time       // when the last step was done
	recent        []time.Duration // durations of up to recentSteps recent steps in this round
	steps         int             // steps completed in this round
	reducing      int64           // statePosition of the step whose gradients are being summed; 0 between steps
	lost          bool            // a round has broken since the last step
	resuming      bool            // true after a change of round, until the new round's first step completes
	receivedState bool            // the member received its state from a peer, so its wait does not count as recovery time
}

// recentSteps is the number of step durations that roundStats keeps.
const recentSteps = 5

// begin records the start of a round. position is the statePosition of the round's initial state. A member that has
// just received its state from a peer counts as a newcomer, so it records no recovery.
func (r *roundStats) begin(number uint64, position int64) {
	r.lost = r.lost && !r.receivedState
	if r.reducing == position { // the interrupted step is computed again
		r.membership.Twice++
	}
	r.reducing = 0
	r.steps = 0
	r.recent = r.recent[:0]
	r.resuming = r.membership.Round != 0 && !r.receivedState
	r.receivedState = false
	r.membership.Round = number
}

// stepDone records a completed step. It returns the time since the previous step, and whether this is the first step
// after a change of round. That first step counts as a recovery if a round has broken since the previous step. The first
// step of a round is left out of r.recent, because its duration includes the wait for the round.
func (r *roundStats) stepDone(now time.Time) (sincePrevious time.Duration, isFirstAfterChange bool) {
	isFirstAfterChange = r.resuming
	sincePrevious = now.Sub(r.lastStep)
	if !isFirstAfterChange && r.steps > 0 {
		r.recent = append(r.recent, sincePrevious)
		if len(r.recent) > recentSteps {
			r.recent = r.recent[1:]
		}
	}
	if isFirstAfterChange && r.lost {
		r.membership.Recoveries++
		r.membership.LastMS = sincePrevious.Milliseconds()
		r.membership.WorstMS = max(r.membership.WorstMS, r.membership.LastMS)
	}
	r.lastStep = now
	r.lost = false
	r.resuming = false
	r.reducing = 0
	r.steps++
	return sincePrevious, isFirstAfterChange
}

// countStep records a completed step.
func (m *monitor) countStep(now time.Time) {
	m.mu.Lock()
	stall, isFirstAfterChange := m.rounds.stepDone(now)
	membership := m.rounds.membership
	m.mu.Unlock()
	if isFirstAfterChange {
		m.env.Logger.Info("round goes on", "round", membership.Round, "recovery_ms", stall.Milliseconds(),
			"steps_twice", membership.Twice)
	}
}

// beginReduce records the step that is being reduced, and this member's share of its answers in per mille.
func (m *monitor) beginReduce(epoch, step uint32, share int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rounds.membership.Share = share
	m.rounds.reducing = statePosition(int(epoch), int(step))
}

// recordBreak records that the round has ended abruptly, during a step or between steps.
func (m *monitor) recordBreak() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rounds.lost = true
}

// recordReceivedState records that the member received the training state from another member.
func (m *monitor) recordReceivedState() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rounds.receivedState = true
}

// countReload records that a member that already had a state had to read a checkpoint.
func (m *monitor) countReload() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rounds.membership.Reload++
}

// stepsIn returns how many steps this member has completed in a round.
func (m *monitor) stepsIn(round uint64) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.rounds.membership.Round != round {
		return 0 // this member never started that round
	}
	return m.rounds.steps
}

// medianStep returns the median duration of the recent steps, or 0 if there are none. A mean would be skewed by a step
// in which all members waited for a paused member.
func (r *roundStats) medianStep() time.Duration {
	if len(r.recent) == 0 {
		return 0
	}
	return medianDuration(r.recent)
}

func (m *monitor) medianStep() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rounds.medianStep()
}

func (m *monitor) membership() wire.Membership {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rounds.membership
}
