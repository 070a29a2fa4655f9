package rektmodel

import (
	"math"
	"slices"
	"sync/atomic"
	"unsafe"

	"cohort/coordinator/student/mastery"
	"cohort/kernels/rekt"
)

// state is a student's knowledge state.
type state struct {
	position uint64
	memory   *rekt.Memory
	trace    []predictionsAround // predictions for each answer in memory, preceded by those for up to infer.Remembered older answers
	mastery  []*mastery.Skill    // the practised skills, in order of first practice; other states may share the elements
	// asked is a snapshot of the memory before the latest group of answers that were given together. A later request
	// may add answers to that group, and they are predicted from this snapshot.
	asked      *rekt.Memory
	correction float32 // the student's correction before that group; the value in asked may be older
	clock      mastery.Clock
	// observes is true if the errors on the latest group of answers count for the student's correction.
	observes bool
	// extended is set by the first run that adds answers to the state. Only that run may append to trace and memory.Answers in place.
	extended *atomic.Bool
}

func newState() state { return state{memory: &rekt.Memory{}, extended: new(atomic.Bool)} }

// predictionsAround holds the model's predictions just before and just after an answer.
type predictionsAround struct {
	item    int64   // the model's item number
	logit   float32 // logit before the answer, without the item's correction; equals unpredicted if there was none
	mastery float32 // mastery of the answer's skill after the answer
	// mastered reports whether the skill counted as mastered after the previous answer on it.
	mastered bool
	retry    bool // see model.Answer
}

// unpredicted is the logit that is stored for an answer without a prediction, such as the first answer after the LSTMs
// are reset.
const unpredicted = -math.MaxFloat32

func (s *state) End() uint64 { return s.position }

func (s *state) Bytes() int {
	n := int(unsafe.Sizeof(*s)) + int(unsafe.Sizeof(predictionsAround{}))*cap(s.trace) + s.memory.Bytes()
	if s.asked != nil {
		n += s.asked.BytesBeyond(s.memory)
	}
	for _, m := range s.mastery {
		n += m.Bytes()
	}
	return n
}

// continues reports whether a request can resume from the state; from is the position of answers[0]. The answers must
// start within s.memory, extend at least to s.position, and match the remembered answers where they overlap.
func (s *state) continues(from uint64, answers []rekt.Answer) bool {
	had := s.memory.Answers
	begin := s.position - uint64(len(had))
	if from < begin || from > s.position || from+uint64(len(answers)) < s.position {
		return false
	}
	had = had[from-begin:]
	return slices.Equal(had, answers[:len(had)])
}

// fork returns a copy of s for a run. extends says whether the run adds answers.
func (s *state) fork(extends bool) state {
	forked := *s
	forked.memory = s.memory.Clone()
	if !extends {
		return forked
	}
	forked.extended = new(atomic.Bool)
	forked.mastery = withRoom(s.mastery, 1)
	if s.extended.Swap(true) {
		forked.trace = slices.Clip(s.trace)
	} else {
		forked.memory.Answers = s.memory.Answers // with its spare capacity
	}
	return forked
}

// reserve returns s with room for n more elements. A new array has a few spare elements for later requests. append would add a
// quarter or more, which the cache would hold for every student.
func reserve[T any](s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s
	}
	return withRoom(s, n+4+len(s)/64)
}

// withRoom returns a copy of s with room for n more elements. Its capacity includes the allocator's rounding.
func withRoom[T any](s []T, n int) []T { return append(slices.Grow([]T(nil), len(s)+n), s...) }
