package lake_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

func TestReadEventsWithIDs_SkipsOnlyPartsWithoutIDs(t *testing.T) {
	t.Parallel()
	events := lake.NewEvents()
	want, hasIDs := map[string]int{}, map[int]bool{}
	students := []struct{ name, first, second string }{{"a", "", ""}, {"b", "", "x"}, {"c", "y", "y"}, {"d", "", ""}, {"e", "", ""}}
	for _, s := range students {
		add(t, events, dataplane.Event{Student: s.name, Time: 1, Skill: "s", ID: s.first}, dataplane.Event{Student: s.name, Time: 2, Skill: "t", ID: s.second})
		if s.second != "" {
			hasIDs[dataplane.StudentShard(s.name, dataplane.Parts)] = true
		}
	}
	for _, s := range students {
		if hasIDs[dataplane.StudentShard(s.name, dataplane.Parts)] {
			want[s.name] = 2
		}
	}
	if len(want) == len(students) {
		t.Fatal("the test needs a part without IDs")
	}
	b := lake.NewMemory()
	_, id, err := lake.WriteDataset(t.Context(), b, events, "key")
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]int{}
	if err := lake.ReadEventsWithIDs(t.Context(), b, id, func(e *dataplane.Event) error { got[e.Student]++; return nil }); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("events by student (-want +got): %s", d)
	}
	stop := errors.New("stop")
	if err := lake.ReadEventsWithIDs(t.Context(), b, id, func(*dataplane.Event) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("got error %v, want that of visit", err)
	}
}
