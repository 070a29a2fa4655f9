package mlflow_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"cohort/coordinator/ops/retention"
	"cohort/dataplane/lake"
)

var (
	scaleRuns   = flag.Int("runs", 10_000, "runs of BenchmarkManyRuns")
	scalePoints = flag.Int("points", 100, "points of each, up to 1000")
)

// logRuns logs runs with ten parameters, four tags and five metrics, as a client would. It returns the first run's ID.
func (c *cluster) logRuns(runs, points int) (first string) {
	for k := range runs {
		id := c.create("runs/create", fmt.Sprintf(`{"start_time": %d, "tags": [{"key": "mlflow.user", "value": "ann"}, {"key": "team", "value": "t%d"}]}`, k, k%7))
		body := bytes.NewBufferString(`{"run_id": "` + id + `", "tags": [{"key": "mlflow.source.name", "value": "train.py"}], "params": [`)
		for p := range 10 {
			fmt.Fprintf(body, `%s{"key": "p%d", "value": "%d"}`, ","[:min(p, 1)], p, k%(p+2))
		}
		body.WriteString(`], "metrics": [`)
		for p := range points {
			fmt.Fprintf(body, `%s{"key": "m%d", "value": 0.%09d, "timestamp": %d, "step": %d}`, ","[:min(p, 1)], p%5, (k*7919+p)*104_729%1e9, 1.8e12+k*1000+p, p/5)
		}
		if c.expect("POST runs/log-batch", body.String()+"]}", "200"); k == 0 {
			first = id
		}
	}
	return first
}

// BenchmarkManyRuns measures searches, history reads and elections with many runs. It uses no network and keeps blobs
// in memory.
func BenchmarkManyRuns(b *testing.B) {
	c := newCluster(b)
	first := c.logRuns(*scaleRuns, *scalePoints)
	search := func(fields string) func() {
		return func() { c.expect("POST runs/search", `{"experiment_ids": ["0"], `+fields+"}", "200 next_page_token") }
	}
	const best = `"filter": "metrics.m1 > 0.1 AND params.p3 != '0'", "order_by": ["metrics.m0 DESC"], "max_results": 1000`
	calls := []struct {
		name string
		call func()
	}{
		{"newest", search(`"max_results": 1000`)},
		{"best", search(best)},
		{"like", search(`"filter": "tags.mlflow.source.name LIKE '%.py'", "order_by": ["params.p9", "metrics.m0"], "max_results": 1000`)},
		{"history", func() { c.expect("GET metrics/get-history?metric_key=m0&run_id="+first, "", `200 "step":0`) }},
		{"election", func() { c.restart(); c.expect("GET runs/get?run_id="+first, "", "200") }},
		{"best after it", search(best)},
	}
	for _, k := range calls {
		b.Run(k.name, func(b *testing.B) {
			for b.Loop() {
				k.call()
			}
		})
	}
	v, stored := c.core.State.Read(), int64(0)
	needed, err := retention.Needed(b.Context(), v, c.core.Blobs, func(string) bool { return true })
	for hash := range needed {
		blob, _ := lake.Read(b.Context(), c.core.Blobs, hash)
		stored += int64(len(blob))
	}
	snapshot, failed := v.WriteTo(io.Discard)
	if err != nil || failed != nil {
		b.Fatal(err, failed)
	}
	b.Logf("state %d KB, %d segments in %d MB of blobs, index %d MB", snapshot>>10, len(v.Journal("mlflow").Segments), stored>>20, c.measureIndex()>>20)
}

// measureIndex makes the leader resign, and returns the number of bytes that this frees, which is the size of the
// journal's index.
func (c *cluster) measureIndex() int64 {
	var with, without runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&with)
	c.resign()
	runtime.GC()
	runtime.ReadMemStats(&without)
	return int64(with.HeapAlloc) - int64(without.HeapAlloc)
}

func TestLogMetrics_KeepsReplicatedStateSmall(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	first := c.logRuns(200, 1000)
	c.purgeAfter(0)
	c.restart()
	if size, err := c.core.State.Read().WriteTo(io.Discard); err != nil || size > 5000 {
		t.Errorf("the state has %d bytes, %v", size, err)
	}
	if got := c.expect("GET metrics/get-history?metric_key=m4&run_id="+first, "", "200"); strings.Count(got, `"m4"`) != 200 {
		t.Errorf("the first run has %.300s", got)
	}
}
