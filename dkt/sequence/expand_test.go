package sequence_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/packed"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

func drawHistories(random *rand.Rand) (all []dataplane.History) {
	for k := range 40 {
		h := dataplane.History{Student: fmt.Sprintf("s%02d", k)}
		for row := range int64(1 + random.IntN(40)) {
			h.Skill = append(h.Skill, random.Int32N(5))
			h.Item = append(h.Item, random.Int32N(3))
			h.Correct = append(h.Correct, uint8(random.IntN(2)))
			h.Together = append(h.Together, uint8(min(row, random.Int64N(4)/3)))
			h.Answered = append(h.Answered, 1e12+1000*row)
			h.Asked = append(h.Asked, 1e12+1000*row-random.Int64N(900))
		}
		all = append(all, h)
	}
	return all
}

// plainCut cuts histories in the most direct way.
func plainCut(histories []dataplane.History, o sequence.Options) (all []kernels.Sequence) {
	rows := o.Window * o.Windows
	for _, h := range histories {
		labels := o.Asked(h)
		moments := sequence.MomentsOf(h)
		for first := 0; first+1 < len(h.Skill); first += rows {
			end := min(first+rows, len(h.Skill))
			q := kernels.Sequence{ID: uint32(len(all)), Ask: h.Skill[first+1 : end], Right: labels[first+1 : end]}
			q.Answered, q.Asked = sequence.TimesOf(h, first, end)
			for row := first; row < end; row++ {
				q.Items = append(q.Items, o.Items[h.Item[row]])
				if row+1 < end {
					q.In = append(q.In, o.Vocabulary.Interaction(h.Skill[row], h.Correct[row], 0, 0))
				}
				if row > first && slices.Contains(h.Together, 1) {
					q.Known = append(q.Known, max(moments[row]-int32(first), 0))
				}
			}
			if q.Answers() > 0 {
				all = append(all, q)
			}
		}
	}
	return all
}

func TestCutPacked_AllExpansionMethodsGiveSameSequences(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	histories := drawHistories(random)
	all, err := packed.Pack(histories)
	if err != nil {
		t.Fatal(err)
	}
	o := sequence.Options{Window: 4, Windows: 2, Vocabulary: kernels.Vocabulary{Skills: 5}, Items: []int32{0, 7, 3}, Simultaneous: true, Clocks: true, Threads: 3}
	for _, only := range []func(*dataplane.History, int) bool{nil, func(h *dataplane.History, row int) bool { return row > 10 && h.Skill[row] > 0 }} {
		o.Only = only
		want := plainCut(histories, o)
		set, err := sequence.CutPacked(all, o)
		if err != nil || set.Seqs != nil {
			t.Fatalf("got error %v and %d expanded sequences, want neither", err, len(set.Seqs))
		}
		if diff := cmp.Diff(want, set.Sequences()); diff != "" {
			t.Fatalf("all sequences (-want +got):\n%s", diff)
		}
		reader := set.NewReader()
		for _, k := range random.Perm(len(want)) {
			if diff := cmp.Diff(&want[k], reader.At(k)); diff != "" || set.Steps(k) != len(want[k].In) {
				t.Fatalf("sequence %d with %d steps (-want +got):\n%s", k, set.Steps(k), diff)
			}
		}
		expanded := (&sequence.Set{Seqs: want}).WithoutSimultaneous()
		converted := set.WithoutSimultaneous()
		if diff := cmp.Diff(expanded.Seqs[3:9], converted.Slice(1, 20).Slice(2, 8).Sequences()); diff != "" {
			t.Errorf("a converted slice (-want +got):\n%s", diff)
		}
		if got, want := converted.Answers(), expanded.Answers(); got != want || converted.Slice(3, 9).Answers() != expanded.Slice(3, 9).Answers() {
			t.Errorf("got %d answers after the conversion, want %d, also in a slice", got, want)
		}
	}
}

func TestCutPacked_FiltersOnlySequencesWithARejectedAnswer(t *testing.T) {
	t.Parallel()
	all, err := packed.Pack([]dataplane.History{{Student: "s", Skill: make([]int32, 40), Correct: make([]uint8, 40)}})
	if err != nil {
		t.Fatal(err)
	}
	var filtered []int
	only := func(_ *dataplane.History, row int) bool {
		filtered = append(filtered, row)
		return row > 5
	}
	set, err := sequence.CutPacked(all, sequence.Options{Window: 4, Vocabulary: kernels.Vocabulary{Skills: 1}, Only: only})
	if err != nil {
		t.Fatal(err)
	}
	filtered = nil
	set.Sequences()
	if want := []int{5, 6, 7}; !slices.Equal(filtered, want) {
		t.Errorf("the expansion filtered the rows %v, want %v", filtered, want)
	}
}
