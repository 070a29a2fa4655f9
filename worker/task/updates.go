package task

import (
	"sync"

	"cohort/coordinator/wire"
)

// Updates holds the parts of a running task's assignment that can change: its training round, and whether the
// coordinator has recalled the task (asked it to leave). The worker calls Receive with each new version, and the
// training code reads it and waits for changes.
type Updates struct {
	mu       sync.Mutex // guards the fields below
	round    wire.Round
	recalled string        // reason for the recall; empty if the task is not recalled
	changed  chan struct{} // closed and replaced at each change
}

// NewUpdates returns Updates initialised with the assignment that started the task.
func NewUpdates(a wire.Assignment) *Updates {
	u := &Updates{changed: make(chan struct{})}
	u.Receive(a)
	return u
}

// Receive records a new version of the assignment. It ignores a round that is not newer than the current round.
func (u *Updates) Receive(a wire.Assignment) {
	u.mu.Lock()
	defer u.mu.Unlock()
	isNewer := a.Round != nil && a.Round.Number > u.round.Number
	if !isNewer && u.recalled == a.Task.Recalled {
		return
	}
	if isNewer {
		u.round = *a.Round
	}
	u.recalled = a.Task.Recalled
	close(u.changed)
	u.changed = make(chan struct{})
}

// Latest returns the newest round, why the task is recalled (empty if it is not), and a channel
// that is closed at the next change.
func (u *Updates) Latest() (r wire.Round, recalled string, changed <-chan struct{}) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.round, u.recalled, u.changed
}

// HasRoundAfter reports whether the latest round's number is greater than the given number.
func (u *Updates) HasRoundAfter(than uint64) bool {
	r, _, _ := u.Latest()
	return r.Number > than
}
