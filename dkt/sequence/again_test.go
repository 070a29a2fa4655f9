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

func TestBuild_UsesExtraSkillRowsOnlyAsInputs(t *testing.T) {
	h := history("a", 0, 1, 2, 0, 1)
	h.Again = []uint8{0, 1, 0, 0, 1}
	s, err := sequence.Build([]dataplane.History{h}, 9, 3)
	if err != nil {
		t.Fatal(err)
	}
	want := []kernels.Sequence{{In: []int32{0, 4, 2, 3}, Ask: []int32{1, 2, 0, 1}, Right: []uint8{2, 0, 1, 2}}}
	if d := cmp.Diff(want, s.Seqs); d != "" {
		t.Error(d)
	}
	if h.Correct[1] != 1 {
		t.Error("the history was changed")
	}
	h.Again = h.Again[1:]
	if _, err := sequence.Build([]dataplane.History{h}, 9, 3); err == nil {
		t.Error("marks of some rows were taken")
	}
}

// For any window length, a row is predicted if it is the first row of an answer and not the first row of its window.
func TestBuild_PredictsOnlyFirstRowOfEachAnswer(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		window := rapid.IntRange(2, 5).Draw(t, "window")
		var hs []dataplane.History
		var places []sequence.Place
		var right []uint8
		student := int32(0)
		for n := range rapid.IntRange(1, 5).Draw(t, "students") {
			h := dataplane.History{Student: fmt.Sprint(n)}
			answers, before := int32(-1), len(places)
			for k := range rapid.IntRange(1, 14).Draw(t, "rows") {
				again := uint8(0)
				if k > 0 {
					again = rapid.SampledFrom([]uint8{0, 1, 1}).Draw(t, "again")
				}
				h.Skill, h.Again = append(h.Skill, 0), append(h.Again, again)
				h.Correct = append(h.Correct, rapid.Uint8Range(0, 1).Draw(t, "correct"))
				if again == 1 {
					continue
				}
				if answers++; k%window > 0 {
					places, right = append(places, sequence.Place{Student: student, Position: answers}), append(right, h.Correct[k])
				}
			}
			if len(places) > before {
				student++
			}
			hs = append(hs, h)
		}
		s, err := sequence.Build(hs, window, 1)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(append([]sequence.Place{}, places...), s.Places(window)); d != "" {
			t.Fatal(d)
		}
		if !slices.Equal(right, s.Right()) || s.Answers() != int64(len(right)) {
			t.Fatalf("%v are predicted, %d in all, want %v", s.Right(), s.Answers(), right)
		}
		if slices.ContainsFunc(s.Seqs, func(q kernels.Sequence) bool { return q.Answers() == 0 }) {
			t.Fatal("a window without a predicted answer was kept")
		}
	})
}
