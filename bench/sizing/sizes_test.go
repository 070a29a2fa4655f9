package sizing

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func parseSpec(t *testing.T, keys string) jobfile.Spec {
	t.Helper()
	spec, err := jobfile.ParseSpec("job file", []byte("name: p\nkind: pipeline\nsource: {kind: attempts}\n"+keys))
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// nodesWith returns a worker that is down, and ready workers, of which the first have one GPU each.
func nodesWith(workers, gpus int) []wire.NodeView {
	nodes := []wire.NodeView{{Node: wire.Node{Status: wire.NodeDown, GPUs: []wire.GPU{{}}}}}
	for k := range workers {
		n := wire.Node{Status: wire.NodeReady}
		if k < gpus {
			n.GPUs = []wire.GPU{{}, {Fault: "suspended"}}
		}
		nodes = append(nodes, wire.NodeView{Node: n})
	}
	return nodes
}

func TestChooseSizes_FollowsClusterAndFlags(t *testing.T) {
	for name, c := range map[string]struct {
		workers, gpus int
		keys          string
		counts        []int
		compare       bool
		want          string // the sizes, or the start of the error
	}{
		"power of two":      {workers: 4, want: "[1 worker 2 workers 4 workers]"},
		"other size":        {workers: 5, want: "[1 worker 2 workers 4 workers 5 workers]"},
		"listed":            {workers: 8, counts: []int{8, 3, 8}, want: "[3 workers 8 workers]"},
		"comparison":        {workers: 8, gpus: 2, counts: []int{1, 8}, compare: true, want: "[1 worker 8 workers 1 GPU 2 GPUs]"},
		"job for GPUs":      {workers: 8, gpus: 2, keys: "train: {gpu: 0.5}", want: "[1 GPU 2 GPUs]"},
		"job for CPUs":      {workers: 1, gpus: 1, keys: "train: {gpu: none}", want: "[1 worker]"},
		"no worker":         {want: "no worker"},
		"too many":          {workers: 2, counts: []int{3}, want: "--workers 3"},
		"no GPU to compare": {workers: 2, compare: true, want: "--gpu"},
		"no GPU for job":    {workers: 2, keys: "train: {gpu: 1}", want: "train.gpu"},
	} {
		t.Run(name, func(t *testing.T) {
			sizes, err := ChooseSizes(parseSpec(t, c.keys), nodesWith(c.workers, c.gpus), c.counts, c.compare)
			got := fmt.Sprint(sizes)
			if err != nil {
				got = err.Error()
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestWorkersOf_SelectsPoolOfJob(t *testing.T) {
	nodes := []wire.NodeView{
		{Node: wire.Node{ID: "plain"}}, {Node: wire.Node{ID: "pooled", Pool: "red"}}, {Node: wire.Node{ID: "local", Group: "g"}},
	}
	for keys, want := range map[string]string{"": "plain local", "pool: red": "pooled local"} {
		var ids []string
		for _, n := range WorkersOf(parseSpec(t, keys), nodes) {
			ids = append(ids, n.ID)
		}
		if got := strings.Join(ids, " "); got != want {
			t.Errorf("%q: workers = %s, want %s", keys, got, want)
		}
	}
}
