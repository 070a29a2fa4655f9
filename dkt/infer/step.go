package infer

import (
	"slices"

	"cohort/kernels"
	"cohort/kernels/cpu"
)

// Remembered is the number of predictions that a State keeps in addition to those of its stored answers. See
// State.Predicted.
const Remembered = 100

// State is a student's knowledge state after Position answers. Its predictions depend only on the answers in the window
// that ends there. A State is immutable.
type State struct {
	Position uint64
	codes    []int32   // the current window's latest answers, at most Model.kept
	before   []float64 // P(correct) predicted for each recent answer, or -1; may cover more answers than codes
	cell     []float32 // the model's h and c; nil if the window has no answer on a known skill
}

// StateBytes returns the approximate maximum size of a State in bytes.
func (m *Model) StateBytes() int { return 256 + 12*m.kept + 8*Remembered + 4*m.p.StateLen() }

// Bytes returns the approximate size of the state in bytes.
func (s *State) Bytes() int { return 128 + 4*cap(s.codes) + 8*cap(s.before) + 4*cap(s.cell) }

// firstStored returns the position of the first answer that the state stores.
func (s *State) firstStored() uint64 { return s.Position - uint64(len(s.codes)) }

// continues reports whether a request can resume from the state. codes holds the request's answers, and from is the
// position of the first. The answers must start within the stored answers, extend at least to s.Position, and match the
// state's answers where the two overlap.
func (s *State) continues(from uint64, codes []int32) bool {
	if s == nil || from < s.firstStored() || from > s.Position || from+uint64(len(codes)) < s.Position {
		return false
	}
	had := s.codes[from-s.firstStored():]
	return slices.Equal(had, codes[:len(had)])
}

// Predicted returns the P(correct) that was predicted for each answer, starting at the given position, with -1 where
// there was no prediction. The caller must not modify the result. ok is false if the state does not go back that far. A
// state holds the predictions for its stored answers, and up to Remembered earlier predictions if they were computed for it
// or for a state that it resumed from.
func (s *State) Predicted(from uint64) (before []float64, ok bool) {
	if from > s.Position || s.Position-from > uint64(len(s.before)) {
		return nil, false
	}
	return s.before[uint64(len(s.before))-(s.Position-from):], true
}

// Step is a planned computation over a student's answers. Its Runs may be executed in any order and on any lanes, after
// which Result returns the outcome.
type Step struct {
	Runs    []*cpu.Run
	m       *Model
	end     uint64
	window  window     // last window of the step so far
	before  []float64  // P(correct) just before each answer, or -1
	earlier []float64  // P(correct) of the answers that precede the step, from the resumed state
	asked   []askedRun // where the logits of each run belong
	resumed bool       // whether the step resumes from a state

	skills int // number of per-skill entries at the start of the last run's Logits; set by Select
}

// From returns "state" if the step resumes from a saved state, and "window" if it starts at a window boundary.
func (s *Step) From() string {
	if s.resumed {
		return "state"
	}
	return "window"
}

// window is a State under construction.
type window struct {
	codes []int32
	cell  []float32
}

// askedRun maps the logits of a run to the step's answers.
type askedRun struct {
	run   *cpu.Run
	place []int // index in Step.before for each interaction of the run, or -1
}

// Advance plans the computation for a student's answers. codes holds the answers, and from is the position of the
// first. st is any saved state of the student, or nil. If the answers neither continue st nor start at a window
// boundary, ok is false and need is the position at which they must start.
func (m *Model) Advance(st *State, from uint64, codes []int32) (s *Step, need uint64, ok bool) {
	end := from + uint64(len(codes))
	s = &Step{m: m, end: end, before: make([]float64, len(codes))}
	for k := range s.before {
		s.before[k] = -1
	}
	start := from / uint64(m.window) * uint64(m.window) // start of the window that contains from
	if len(codes) == 0 {
		start = m.windowStart(from)
	}
	at := 0
	switch {
	case st.continues(from, codes):
		had, _ := st.Predicted(from)
		at = copy(s.before, had)
		s.resumed = true
		s.earlier = st.before[:len(st.before)-len(had)]
		s.window = window{codes: slices.Clip(st.codes), cell: st.cell}
	case start != from:
		return nil, start, false
	}
	for first := true; first || at < len(codes); first = false {
		if len(s.window.codes) == m.window && at < len(codes) {
			s.window = window{}
		}
		n := min(len(codes)-at, m.window-len(s.window.codes))
		m.addRun(s, codes[at:at+n], at, at+n == len(codes))
		at += n
	}
	return s, 0, true
}

// addRun adds a run for answers within one window. at is the index of the first answer in the step. The last run also
// predicts all skills.
func (m *Model) addRun(s *Step, codes []int32, at int, last bool) {
	r := &cpu.Run{From: s.window.cell}
	a := askedRun{run: r}
	for k, code := range codes {
		if code != Unknown {
			r.In = append(r.In, m.interaction(code))
			r.Ask = append(r.Ask, m.ask(code))
			a.place = append(a.place, at+k)
		}
	}
	r.Before = make([]float32, len(r.In))
	if r.From == nil && len(r.In) > 0 {
		a.place[0] = -1 // the first answer of a window has no prediction
	}
	s.window.codes = append(s.window.codes, codes...)
	if last {
		r.Logits = make([]float32, m.p.Shape().Asks())
	}
	if len(r.In) > 0 {
		r.To = make([]float32, m.p.StateLen())
		s.window.cell = r.To
	}
	s.Runs = append(s.Runs, r)
	s.asked = append(s.asked, a)
}

// LeaveOut drops the predictions of the answers that were submitted together with the previous answer, as training
// does. simultaneous receives an answer's index in the step.
func (s *Step) LeaveOut(simultaneous func(k int) bool) {
	for _, a := range s.asked {
		for k, place := range a.place {
			if place >= 0 && simultaneous(place) {
				a.place[k] = -1
			}
		}
	}
}

// Select limits the predictions after the last answer to the questions in codes, plus every skill if allSkills is set.
// Call it before the runs are executed, and later pass the same codes to Ask.
func (s *Step) Select(allSkills bool, codes []int32) {
	r := s.Runs[len(s.Runs)-1]
	r.Select = []int32{}
	r.Sigmoid = true
	if allSkills {
		r.Select = slices.Clip(s.m.asks)
		s.skills = s.m.skills
	}
	r.Select = slices.Grow(r.Select, len(codes))
	for _, code := range codes {
		if code != Unknown {
			r.Select = append(r.Select, s.m.ask(code))
		}
	}
	r.Logits = slices.Grow(r.Logits[:0], len(r.Select))[:len(r.Select)]
}

// Ask returns P(correct) for each question in codes, after the step's answers. Call it after all runs have been
// executed. A question is encoded like an answer (see CodeOf), and its outcome is ignored. The result for Unknown is
// -1.
func (s *Step) Ask(codes []int32) []float32 {
	p := make([]float32, len(codes))
	last := s.Runs[len(s.Runs)-1]
	next := s.skills
	for k, code := range codes {
		switch {
		case code == Unknown:
			p[k] = -1
		case last.Select != nil:
			p[k] = last.Logits[next]
			next++
		default:
			p[k] = kernels.Sigmoid(last.Logits[s.m.ask(code)])
		}
	}
	return p
}

// Result returns the student's new state, P(correct) of every skill (unless Select excluded them), and P(correct) just
// before each answer, with -1 where there is no prediction. Call it after all runs have been executed. It returns the
// first error of a run.
func (s *Step) Result() (st *State, p []float32, before []float64, err error) {
	for _, a := range s.asked {
		if a.run.Err != nil {
			return nil, nil, nil, a.run.Err
		}
		for k, place := range a.place {
			if place >= 0 {
				s.before[place] = float64(kernels.Sigmoid(a.run.Before[k]))
			}
		}
	}
	w := s.window
	if excess := len(w.codes) - s.m.kept; excess > 0 {
		w.codes = slices.Clone(w.codes[excess:]) // copy, so that the state does not retain the whole history
	}
	st = &State{Position: s.end, codes: w.codes, cell: w.cell}
	kept := len(w.codes) + Remembered
	own := s.before[max(0, len(s.before)-kept):]
	st.before = slices.Concat(s.earlier[max(0, len(s.earlier)+len(own)-kept):], own)
	last := s.Runs[len(s.Runs)-1]
	if last.Select != nil {
		return st, last.Logits[:s.skills:s.skills], s.before, nil
	}
	return st, s.m.OfSkills(last.Logits), s.before, nil
}
