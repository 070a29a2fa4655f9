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
// states, and reset otherwise. makeRoom returns the number of answers that fit into the memory.
func (l *lane) makeRoom(r *run) int {
	s := &r.state
	if l.carriesStates {
		if l.Trim(s.memory, r.capacity) {
			s.trimTrace()
		}
		return 2*rekt.TrimInterval(r.capacity) - len(s.memory.Answers)
	}
	if len(s.memory.Answers) == r.capacity {
		s.memory.ForgetItems()
		s.memory = &rekt.Memory{}
		s.memory.KeepItems()
		s.observes = false
		s.trimTrace()
	}
	return r.capacity - len(s.memory.Answers)
}

// trimTrace shortens s.trace after answers have left the memory. The next answer moves it to a new array.
func (s *state) trimTrace() {
	kept := len(s.memory.Answers) + infer.Remembered
	s.trace = slices.Clip(s.trace[max(0, len(s.trace)-kept):])
}

// remembered returns the answers of a sequence from which AfterEach predicts.
func (n *network) remembered(sequence []model.Answer) []model.Answer {
	if n.carriesStates {
		return sequence[max(0, len(sequence)-maxSequence):]
	}
	lastReset := (len(sequence) - 1) / n.capacity * n.capacity
	return sequence[lastReset:]
}
