package sequence

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/kernels"
)

// Multi-window sequences predict the same answers, at the same places, as single-window sequences.
func TestCut_MultiWindowSequencesPredictSameAnswers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var histories []dataplane.History
		for k := range rapid.IntRange(1, 6).Draw(t, "students") {
			n := rapid.IntRange(1, 40).Draw(t, "answers")
			h := dataplane.History{Student: fmt.Sprint(k), Again: make([]uint8, n)}
			for a := range n {
				h.Skill, h.Correct = append(h.Skill, int32(a%3)), append(h.Correct, uint8(rapid.IntRange(0, 1).Draw(t, "right")))
				h.Item = append(h.Item, int32(a%7))
				if a > 0 && rapid.IntRange(0, 3).Draw(t, "again") == 0 {
					h.Again[a] = 1
				}
			}
			histories = append(histories, h)
		}
		o := Options{Window: rapid.IntRange(2, 9).Draw(t, "window"), Vocabulary: kernels.Vocabulary{Skills: 3}}
		one, err := Cut(histories, o)
		if err != nil {
			t.Fatal(err)
		}
		o.Windows, o.Items = rapid.IntRange(2, 5).Draw(t, "windows"), []int32{6, 5, 4, 3, 2, 1, 0}
		more, err := Cut(histories, o)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(one.Right(), more.Right()) || !slices.Equal(one.Places(o.Window), more.Places(o.Window)) {
			t.Fatalf("windows %v at %v, longer sequences %v at %v", one.Right(), one.Places(o.Window), more.Right(), more.Places(o.Window))
		}
		for k, q := range more.Seqs {
			first := more.First(k, o.Window)
			for a, item := range q.Items {
				if want := int32(6 - (first+a)%7); item != want || len(q.Items) != len(q.In)+1 {
					t.Fatalf("sequence %d, answer %d has item %d, want %d", k, a, item, want)
				}
			}
		}
	})
}
