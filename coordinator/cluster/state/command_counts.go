package state

import (
	"maps"
	"sync"

	"cohort/coordinator/wire"
)

// appliedCommands holds the counts and results of the commands applied since the process started. It is not part of the
// replicated state.
type appliedCommands struct {
	mu      sync.Mutex // guards the fields below
	counts  map[wire.Number]int64
	results results
}

func (a *appliedCommands) count(n wire.Number) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.counts == nil {
		a.counts = map[wire.Number]int64{}
	}
	a.counts[n]++
}

// Applied returns how many commands of each type this process has applied, including rejected commands.
func (s *Store) Applied() map[wire.Number]int64 {
	s.applied.mu.Lock()
	defer s.applied.mu.Unlock()
	return maps.Clone(s.applied.counts)
}
