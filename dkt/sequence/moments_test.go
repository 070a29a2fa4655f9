package sequence_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

func TestSimultaneousAnswers_DoNotPredictEachOther(t *testing.T) {
	h := history("a", 0, 1, 2, 0, 1, 2, 0)
	h.Together = []uint8{0, 0, 1, 1, 0, 1, 0}
	of := func(o sequence.Options) kernels.Sequence {
		o.Window, o.Windows, o.Vocabulary = 5, 2, kernels.Vocabulary{Skills: 3}
		s, err := sequence.Cut([]dataplane.History{h}, o)
		if err != nil || len(s.Seqs) != 1 {
			t.Fatalf("%d sequences, %v", len(s.Seqs), err)
		}
		return s.Seqs[0]
	}
	// The sixth answer starts a new window, which separates it from the fifth.
	if q := of(sequence.Options{}); q.Known != nil || !slices.Equal(q.Right, []uint8{1, 2, 2, 0, 2, 0}) {
		t.Errorf("%+v", q)
	}
	q := of(sequence.Options{Simultaneous: true})
	if !slices.Equal(q.Right, []uint8{1, 0, 1, 0, 2, 0}) || !slices.Equal(q.Known, []int32{1, 1, 1, 4, 4, 6}) {
		t.Errorf("%+v", q)
	}
}

// For any window length, an answer is predicted unless it was submitted together with the first answer of its window.
// It is predicted from exactly the answers that precede its group.
func TestSimultaneousAnswers_ArePredictedFromEarlierAnswersOnly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := sequence.Options{Window: rapid.IntRange(2, 5).Draw(t, "window"), Windows: rapid.IntRange(1, 3).Draw(t, "windows"), Simultaneous: true}
		o.Vocabulary.Skills = 1
		var all []dataplane.History
		var places, firsts []sequence.Place
		student := int32(0)
		for n := range rapid.IntRange(1, 4).Draw(t, "students") {
			h, answer, moment, had := dataplane.History{Student: fmt.Sprint(n)}, int32(-1), 0, len(places)
			for k := range rapid.IntRange(1, 20).Draw(t, "rows") {
				further, together := uint8(0), uint8(0)
				if k > 0 {
					further = rapid.SampledFrom([]uint8{0, 0, 1}).Draw(t, "further skill")
					together = rapid.Uint8Range(0, 1-further).Draw(t, "together")
				}
				h.Skill, h.Correct = append(h.Skill, 0), append(h.Correct, 1)
				h.Again, h.Together = append(h.Again, further), append(h.Together, together)
				if further == 1 {
					continue
				}
				answer++
				if together == 0 {
					moment = k
				}
				if moment > k/o.Window*o.Window {
					places = append(places, sequence.Place{Student: student, Position: answer})
					if together == 0 {
						firsts = append(firsts, sequence.Place{Student: student, Position: answer})
					}
				}
			}
			if len(places) > had {
				student++
			}
			all = append(all, h)
		}
		s, err := sequence.Cut(all, o)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(append([]sequence.Place{}, places...), s.Places(o.Window)); d != "" {
			t.Fatal(d)
		}
		if d := cmp.Diff(append([]sequence.Place{}, firsts...), s.WithoutSimultaneous().Places(o.Window)); d != "" {
			t.Fatalf("first ones: %s", d)
		}
		for k, q := range s.Seqs {
			h := all[slices.IndexFunc(all, func(h dataplane.History) bool { return h.Student == s.Student(k) })]
			for step, known := range q.Known {
				row := s.First(k, o.Window) + int(known)
				for at := row + 1; q.Right[step] != kernels.Unasked && at <= s.First(k, o.Window)+step+1; at++ {
					if h.Together[at]+h.Again[at] == 0 || h.Together[row]+h.Again[row] != 0 {
						t.Fatalf("answer %d of sequence %d is predicted from %d answers", step+1, k, known)
					}
				}
			}
		}
	})
}
