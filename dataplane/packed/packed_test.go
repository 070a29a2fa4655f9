package packed_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/packed"
	"cohort/dataplane/support/seedtest"
)

// drawColumn returns nil, or values whose range has a random number of bits.
func drawColumn[T uint8 | int32 | int64](random *rand.Rand, rows int) []T {
	if random.IntN(4) == 0 {
		return nil
	}
	low := random.Uint64()
	mask := uint64(math.MaxUint64) >> random.IntN(65)
	values := make([]T, rows)
	for k := range values {
		values[k] = T(low + random.Uint64()&mask)
	}
	return values
}

func drawHistory(random *rand.Rand) dataplane.Answered {
	rows := 1 + random.IntN(300)
	h := dataplane.Answered{Elapsed: drawColumn[int32](random, rows), History: dataplane.History{
		Student: fmt.Sprint("same-prefix-"[:random.IntN(12)], random.Uint64()), Correct: drawColumn[uint8](random, rows),
		FirstTry: drawColumn[uint8](random, rows),
		Again:    drawColumn[uint8](random, rows), Together: drawColumn[uint8](random, rows), Level: drawColumn[uint8](random, rows),
		Pace: drawColumn[uint8](random, rows), Item: drawColumn[int32](random, rows),
		Answered: drawColumn[int64](random, rows), Asked: drawColumn[int64](random, rows),
	}}
	for h.Skill == nil {
		h.Skill = drawColumn[int32](random, rows)
	}
	return h
}

func cut[T any](column []T, from, to int) []T {
	if column == nil {
		return nil
	}
	return column[from:to]
}

func TestHistories_ReadReturnsAnyRangeOfWhatWasAdded(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	var all []dataplane.Answered
	var builders [2]packed.Builder
	for k := range 6000 { // enough for several blocks
		all = append(all, drawHistory(random))
		if err := builders[k%2].Add(&all[k]); err != nil {
			t.Fatal(err)
		}
	}
	p := packed.Concat(builders[0].Finish(), nil, builders[1].Finish()).Sorted()
	slices.SortFunc(all, func(a, b dataplane.Answered) int { return strings.Compare(a.Student, b.Student) })
	var got dataplane.Answered
	for k, h := range all {
		from := random.IntN(len(h.Skill))
		to := from + 1 + random.IntN(len(h.Skill)-from)
		want := dataplane.Answered{Elapsed: cut(h.Elapsed, from, to), History: dataplane.History{
			Student: h.Student, Skill: h.Skill[from:to], Correct: cut(h.Correct, from, to), Again: cut(h.Again, from, to),
			FirstTry: cut(h.FirstTry, from, to),
			Together: cut(h.Together, from, to), Level: cut(h.Level, from, to), Pace: cut(h.Pace, from, to), Item: cut(h.Item, from, to),
			Answered: cut(h.Answered, from, to), Asked: cut(h.Asked, from, to),
		}}
		p.Read(k, from, to, &got)
		if !reflect.DeepEqual(want, got) {
			t.Fatalf("history %d, rows %d to %d (-want +got):\n%s", k, from, to, cmp.Diff(want, got))
		}
		if found, ok := p.Find(h.Student); !ok || found != k {
			t.Fatalf("Find(%q): got %d, %t, want %d", h.Student, found, ok, k)
		}
	}
}

func TestHistories_ViewsDoNotChangeTheOriginal(t *testing.T) {
	t.Parallel()
	histories := []dataplane.History{
		{Student: "a", Skill: []int32{0, 1}, Item: []int32{1, 0}, Level: []uint8{3, 4}},
		{Student: "b", Skill: []int32{1}, Item: []int32{1}, Pace: []uint8{2}},
	}
	p, err := packed.Pack(histories)
	if err != nil {
		t.Fatal(err)
	}
	view := p.Renumbered([]int32{2, 0}, nil).Renumbered([]int32{7, 8, 9}, []int32{5, 6}).WithoutInputs().Select(func(k int) bool { return k == 0 })
	if diff := cmp.Diff([]dataplane.History{{Student: "a", Skill: []int32{9, 7}, Item: []int32{6, 5}}}, view.Unpack()); diff != "" {
		t.Errorf("view (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(histories, p.Unpack()); diff != "" {
		t.Errorf("original (-want +got):\n%s", diff)
	}
	if _, err := packed.Pack([]dataplane.History{{Skill: []int32{1}, Correct: []uint8{1, 0}}}); err == nil {
		t.Error("got no error for columns of different lengths")
	}
}

// BenchmarkRead reads histories of 120 answers with 300 skills, 20,000 items and dates.
func BenchmarkRead(b *testing.B) {
	const students, rows = 1000, 120
	random := rand.New(rand.NewPCG(1, 0))
	all := make([]dataplane.History, students)
	for k := range all {
		h := &all[k]
		for range rows {
			h.Skill = append(h.Skill, random.Int32N(300))
			h.Correct = append(h.Correct, uint8(random.IntN(2)))
			h.Together = append(h.Together, 0)
			h.Item = append(h.Item, random.Int32N(20_000))
			h.Answered = append(h.Answered, random.Int64N(1<<34))
		}
	}
	histories, err := packed.Pack(all)
	if err != nil {
		b.Fatal(err)
	}
	var h dataplane.Answered
	for b.Loop() {
		for k := range students {
			histories.Read(k, 0, rows, &h)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*students*rows), "ns/answer")
}
