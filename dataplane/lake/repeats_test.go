package lake

import (
	"fmt"
	"testing"

	"cohort/dataplane"
)

func TestRepeatFilter_DoesNotChangeTheDataset(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		time   func(k int) int64
		useful bool
	}{
		{"ascending", func(k int) int64 { return int64(k - 100) }, true},
		{"some ties", func(k int) int64 { return int64(k - k%5/3*(k%5-2)) }, true},
		{"only ties", func(k int) int64 { return int64(k / 50) }, false},
		{"an earlier time again", func(k int) int64 { return int64(k % 9_990) }, false},
	} {
		var ids [2]string
		for n := range ids {
			e := NewEvents()
			for k := range 10_000 {
				if err := e.Add(dataplane.Event{Student: "s", Time: c.time(k), Item: fmt.Sprint(k), Skill: "a"}); err != nil {
					t.Fatal(err)
				}
			}
			filter := &e.times[dataplane.StudentShard("s", dataplane.Parts)]
			if filter.isUseful() != c.useful {
				t.Errorf("%s: got useful = %v, want %v", c.name, filter.isUseful(), c.useful)
			}
			if n == 1 {
				filter.repeats = maxRepeats
			}
			var err error
			if _, ids[n], err = WriteDataset(t.Context(), NewMemory(), e, "mask"); err != nil {
				t.Fatal(err)
			}
		}
		if ids[0] != ids[1] {
			t.Errorf("%s: got dataset %s, want %s", c.name, ids[0], ids[1])
		}
	}
}
