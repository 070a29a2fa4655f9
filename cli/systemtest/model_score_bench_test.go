package systemtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

const benchmarkPipeline = `name: %[1]s
kind: pipeline
data:
  events: %[2]q
  columns: {student: user_id, id: order_id, item: problem_id, skill: skill_id, correct: correct, time: time_ms, time_unit: ms}
model: {kind: %[1]s}
train: {epochs: 1}
register: {model: %[1]s}
%[3]s
`

// BenchmarkModelScore compares batch scoring with one training epoch on the same simulated answers, on one worker.
// COHORT_SCORE_ANSWERS sets the number of answers; the default is 100,000. Run it with -benchtime 1x.
//
// The epoch's time is computed as the number of answers divided by the measured training throughput, because the actual
// training run excludes the held-out students. Memory is measured for the whole process, including the coordinator and
// the client.
func BenchmarkModelScore(b *testing.B) {
	answers, err := strconv.Atoi(cmp.Or(os.Getenv("COHORT_SCORE_ANSWERS"), "100000"))
	if err != nil {
		b.Fatalf("COHORT_SCORE_ANSWERS: %v", err)
	}
	url, dir := startClusterOf(b, node.Config{Workers: 1}).URL(), b.TempDir()
	events := filepath.Join(dir, "events.csv")
	rows := writeBenchmarkLog(b, events, answers)
	run := func(args ...string) (j wire.JobView) {
		o := cohort(b, "", nil, append(args, "-o", "json", "--addr", url)...)
		out := strings.TrimSpace(o.out)
		if o.code != 0 || json.Unmarshal([]byte(out[strings.LastIndex(out, "\n")+1:]), &j) != nil {
			b.Fatalf("%v: exit code %d: %s", args, o.code, o.err)
		}
		return j
	}
	for _, model := range []struct{ kind, more string }{{"rekt", "mastered: {right: 0.8}"}, {"dkt", ""}} {
		b.Run(model.kind, func(b *testing.B) {
			trained := run("job", "run", write(b, "job.yaml", fmt.Sprintf(benchmarkPipeline, model.kind, events, model.more)))
			var rate float64
			if err := json.Unmarshal(trained.Result["answers_per_second"], &rate); err != nil {
				b.Fatal(err)
			}
			var scored wire.JobView
			idle, peak := measureMemory(func() {
				for b.Loop() {
					scored = run("model", "score", model.kind, "--events", "dataset:"+outputOf(trained, "validate", "dataset"), "--to", filepath.Join(dir, "scores.parquet"))
				}
			})
			for _, s := range scored.Stages {
				b.ReportMetric(float64(s.Ended-s.Started)/1000, s.Name+"-s")
			}
			b.ReportMetric(float64(rows), "answers")
			b.ReportMetric(float64(rows)/rate, "epoch-s")
			b.ReportMetric(idle, "idle-MiB")
			b.ReportMetric(peak, "peak-MiB")
		})
	}
}

// writeBenchmarkLog simulates approximately the given number of answers, and returns the exact number.
func writeBenchmarkLog(b *testing.B, path string, answers int) int {
	b.Helper()
	file, err := os.Create(path)
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close() //nolint:errcheck // a temporary file
	config := simulate.Config{Students: max(answers/100, 1), Skills: 100, Answers: 100, Seed: 1}
	stats, err := simulate.WriteWeek(file, config, simulate.Drift{}, 0, time.Now().AddDate(0, 0, -14).UnixMilli())
	if err != nil {
		b.Fatal(err)
	}
	return int(stats.Answers)
}

// measureMemory returns the memory in MiB that the Go runtime holds before f runs, and its peak while f runs.
func measureMemory(f func()) (idle, peak float64) {
	held := func() float64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.Sys-m.HeapReleased) / (1 << 20)
	}
	debug.FreeOSMemory()
	idle = held()
	stop, result, ticker := make(chan struct{}), make(chan float64, 1), time.NewTicker(20*time.Millisecond)
	defer ticker.Stop()
	go func() {
		for highest := idle; ; highest = max(highest, held()) {
			select {
			case <-ticker.C:
			case <-stop:
				result <- highest
				return
			}
		}
	}()
	f()
	close(stop)
	return idle, <-result
}
