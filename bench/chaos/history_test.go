package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// written returns a cluster whose log files have the given contents, keyed by node ID.
func written(t *testing.T, logs map[string]string) *Cluster {
	t.Helper()
	c := &Cluster{Dir: t.TempDir(), nodes: map[string]*process{}}
	for id, text := range logs {
		c.nodes[id] = &process{}
		if err := os.WriteFile(filepath.Join(c.Dir, id+".log"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

const (
	w1Log = `worker w1, members reach it at 127.0.0.1:1, data in /x
time=2026-01-01T00:00:00.100Z level=DEBUG msg="step done" worker=w1 task=j-1/train/0 token=3 epoch=1 step=1
time=2026-01-01T00:00:00.200Z level=DEBUG msg="step done" worker=w1 task=j-1/train/0 token=3 epoch=1 step=2
worker w1, members reach it at 127.0.0.1:1, data in /x
time=2026-01-01T00:00:00.900Z level=DEBUG msg="step done" worker=w1 task=j-1/train/0 token=9 epoch=1 step=2
time=2026-01-01T00:00:00.950Z level=DEBUG msg="step done" worker=w1 task=j-2/train/0 token=9 epoch=1 step=1
`
	w2Log = `time=2026-01-01T00:00:00.101Z level=DEBUG msg="step done" worker=w2 task=j-1/train/1 token=3 epoch=1 step=1
time=2026-01-01T00:00:00.700Z level=DEBUG msg="step done" worker=w2 task=j-1/train/1 token=3 epoch=2 step=1
`
	again = `time=2026-01-01T00:00:00.800Z level=DEBUG msg="step done" worker=w2 task=j-1/train/1 token=3 epoch=1 step=2
`
)

func TestHistory_DetectsSurvivingWorkerThatRepeatsSteps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, w2 string
		want     []string
	}{
		{"started-again", w2Log, nil},
		{"went-back", w2Log + again, []string{"w2 did epoch 1, step 2 after epoch 2, step 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			all, err := written(t, map[string]string{"w1": w1Log, "w2": c.w2}).Steps("j-1")
			if err != nil {
				t.Fatal(err)
			}
			if len(all) != 5+strings.Count(c.w2, "\n")-2 {
				t.Errorf("found %d steps: %+v", len(all), all)
			}
			if diff := cmp.Diff(c.want, findRepeatedSteps(all)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestStalls_AreAttributedToTheTriggeringEvent(t *testing.T) {
	t.Parallel()
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	at := func(ms int) time.Time { return begin.Add(time.Duration(ms) * time.Millisecond) }
	var all []Step
	for k, ms := range []int{100, 200, 300, 900, 1000, 1100, 1200, 1700, 1800} {
		all = append(all, Step{At: at(ms), Worker: "w2", Epoch: 1, Step: k + 1})
	}
	all = append(all, Step{At: at(1750), Worker: "w1", Epoch: 1, Step: 1}) // a lagging worker repeats an old step
	hits := []Hit{
		{At: at(310), Event: Event{Kind: Kill, Nodes: []string{"w1"}}},
		{At: at(600), Event: Event{Kind: Pause, Nodes: []string{"w3"}, For: time.Second}},
		{At: at(1250), Event: Event{Kind: Kill, Nodes: []string{"w1"}}, Undo: true},
	}
	want := []Stall{
		{"kill", 600 * time.Millisecond},
		{"pause within the lease", 100 * time.Millisecond},
		{"worker joins", 500 * time.Millisecond},
	}
	if diff := cmp.Diff(want, findStalls(all, hits, 3)); diff != "" {
		t.Error(diff)
	}
}

func TestTable_PrintsStallQuantiles(t *testing.T) {
	t.Parallel()
	var all []Stall
	for k := range 200 {
		all = append(all, Stall{"kill", time.Duration(200-k) * time.Millisecond})
	}
	got := strings.Fields(Table(all))
	if diff := cmp.Diff(strings.Fields("EVENT N P50 P99 WORST kill 200 100ms 198ms 200ms"), got); diff != "" {
		t.Error(diff)
	}
}
