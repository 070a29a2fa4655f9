package rektmodel

import (
	"slices"

	"cohort/dkt/infer"
	"cohort/kernels/rekt"
	"cohort/worker/model"
)

// maxSequence is the number of latest answers that AfterEach reads of one sequence. A lane cannot be interrupted within
// a sequence, so a longer sequence would delay other requests.
const maxSequence = 50_000

// makeRoom prepares the memory of a run's state for another answer. A full memory is trimmed if the model carries its
// states, and reset otherwise.
func (l lane) makeRoom(r *run) {
	s := &r.state
	switch {
	case l.carriesStates:
		if l.Trim(s.memory, r.capacity) {
			s.trimTrace()
		}
	case len(s.memory.Answers) == r.capacity:
		s.memory = &rekt.Memory{}
		s.memory.KeepItems()
		s.observes = false
		s.trimTrace()
	}
}

// trimTrace shortens s.trace after answers have left the memory.
func (s *state) trimTrace() {
	kept := len(s.memory.Answers) + infer.Remembered
	s.trace = slices.Clone(s.trace[max(0, len(s.trace)-kept):])
}

// remembered returns the answers of a sequence from which AfterEach predicts.
func (n *network) remembered(sequence []model.Answer) []model.Answer {
	if n.carriesStates {
		return sequence[max(0, len(sequence)-maxSequence):]
	}
	lastReset := (len(sequence) - 1) / n.capacity * n.capacity
	return sequence[lastReset:]
}
