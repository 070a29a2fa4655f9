package chaos

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestDraw_IsDeterministicAndEndsFaultsInTime(t *testing.T) {
	t.Parallel()
	kinds := map[Kind]int{}
	for seed := range uint64(2000) {
		workers := DrawWorkers(seed)
		s := Draw(seed, workers)
		if diff := cmp.Diff(s, Draw(seed, workers)); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
		if len(s) == 0 || s[0].At > soon {
			t.Errorf("seed %d: nothing happens soon", seed)
		}
		busy := map[string]time.Duration{}
		for _, e := range s {
			kinds[e.Kind]++
			if e.At < busy[e.Nodes[0]] {
				t.Errorf("seed %d: two troubles of one node at once: %s", seed, s)
			}
			busy[e.Nodes[0]] = e.At + e.For
			if e.Kind != Join && e.At+e.For > scheduleEnd {
				t.Errorf("seed %d: not over in time: %s", seed, s)
			}
		}
	}
	for _, k := range []Kind{Kill, Pause, Drain, Join, Cut, Reset, Slow} {
		if kinds[k] < 100 {
			t.Errorf("%s was drawn %d times", k, kinds[k])
		}
	}
}

func TestSchedule_StringListsEvents(t *testing.T) {
	t.Parallel()
	s := Schedule{
		{At: 1500 * time.Millisecond, Kind: Cut, Nodes: []string{"w1"}, From: []string{"w2"}, For: 3 * time.Second},
		{At: 2 * time.Second, Kind: Join, Nodes: []string{"w3"}},
	}
	if got, want := s.String(), "1.5s cut w1 from w2 for 3s; 2s join w3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := (Schedule{}).String(); got != "nothing" {
		t.Errorf("an empty one is %q", got)
	}
}
