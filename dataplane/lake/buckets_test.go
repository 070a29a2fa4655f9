package lake

import (
	"math"
	"slices"
	"testing"

	"cohort/dataplane"
)

func TestEvents_KeepsTimesWhoseDifferenceOverflows(t *testing.T) {
	t.Parallel()
	times, events, b := []int64{math.MaxInt64, math.MinInt64, 0, -1, math.MaxInt64 - 1, 7}, NewEvents(), NewMemory()
	for _, at := range times {
		if err := events.Add(dataplane.Event{Student: "a", Skill: "s", Time: at}); err != nil {
			t.Fatal(err)
		}
	}
	_, id, err := WriteDataset(t.Context(), b, events, "mask")
	if err != nil {
		t.Fatal(err)
	}
	var got []int64
	err = ReadEvents(t.Context(), b, id, func(e dataplane.Event) error {
		got = append(got, e.Time)
		return nil
	})
	if slices.Sort(times); err != nil || !slices.Equal(got, times) {
		t.Errorf("times = %v (%v), want %v", got, err, times)
	}
}
