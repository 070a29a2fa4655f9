package lake_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// pairs returns 20 students. Two thirds of them have an answer with two skills.
func pairs() *lake.Answers {
	a := &lake.Answers{MultiSkill: lake.Repeat, Skills: []string{"a", "b"}}
	for k := range 20 {
		h := dataplane.History{Student: fmt.Sprintf("%032x", k), Skill: []int32{0, 1, 1}, Correct: []uint8{1, 1, 0}}
		if k%3 > 0 {
			h.Again = []uint8{0, 1, 0}
		}
		a.Students = append(a.Students, dataplane.Answered{History: h})
	}
	return a
}

func TestWriteAnswers_KeepsAdditionalSkills(t *testing.T) {
	b, a := lake.NewMemory(), pairs()
	var want []dataplane.History
	for _, h := range a.Students {
		if h.Again == nil {
			h.Again = []uint8{0, 0, 0}
		}
		want = append(want, h.History)
	}
	for _, shards := range []int{1, 2, 64} {
		s, _, err := lake.WriteAnswers(t.Context(), b, a, shards, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		got := read(t, b, s)
		slices.SortFunc(got, func(a, b dataplane.History) int { return strings.Compare(a.Student, b.Student) })
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%d shards: %s", shards, d)
		}
	}
}

// An Again column of only zeros must not change the shard set's ID.
func TestWriteAnswers_AllZeroAgainColumnKeepsShardSetID(t *testing.T) {
	b, a := lake.NewMemory(), pairs()
	var ids []string
	for _, again := range [][]uint8{nil, {0, 0, 0}} {
		for k := range a.Students {
			a.Students[k].Again = again
		}
		_, id, err := lake.WriteAnswers(t.Context(), b, a, 2, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	if ids[0] != ids[1] {
		t.Error("the shard set has another hash")
	}
}
