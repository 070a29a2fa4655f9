//go:build linux

package bench

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/support/host"
	"cohort/dkt/simulate"
)

// BenchmarkExport compares "cohort data export" with "cohort data import" on the same answers. Each command gets a
// freshly started cluster, so that the import's memory does not hide the export's. It needs bin/cohort.
func BenchmarkExport(b *testing.B) {
	binary, err := filepath.Abs("../bin/cohort")
	if err != nil {
		b.Fatal(err)
	}
	for _, students := range []int{17_000, 170_000} {
		for _, dated := range []bool{false, true} {
			b.Run(fmt.Sprintf("students=%d/dates-and-ids=%t", students, dated), func(b *testing.B) {
				e := exportBenchmark{b: b, binary: binary, sandbox: sandbox{dir: b.TempDir(), threads: runtime.NumCPU()}}
				e.compare(students, dated)
			})
		}
	}
}

type exportBenchmark struct {
	sandbox
	b      *testing.B
	binary string
}

// commandCost is what a command has cost.
type commandCost struct {
	seconds   float64
	megabytes float64 // the growth of the cluster's peak memory, or the command's whole peak if that is larger
}

func (e exportBenchmark) compare(students int, dated bool) {
	e.writeLog(students, dated)
	importCommand := "data import log.csv --name log"
	if dated {
		importCommand += " --set data.columns.id=answer_id --time answered_at"
	}
	figures := map[string][]float64{}
	add := func(name string, v float64) { figures[name] = append(figures[name], v) }
	for e.b.Loop() {
		if err := os.RemoveAll(filepath.Join(e.dir, "cluster")); err != nil {
			e.b.Fatal(err)
		}
		imported := e.measure(importCommand)
		add("import, seconds", imported.seconds)
		for _, format := range []string{"parquet", "csv"} {
			exported := e.measure("data export log --to out." + format)
			add(format+", time relative to the import", exported.seconds/imported.seconds)
			add(format+", MB", exported.megabytes)
			if err := os.Remove(filepath.Join(e.dir, "out."+format)); err != nil {
				e.b.Fatal(err)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(figures)) {
		all := slices.Sorted(slices.Values(figures[name]))
		e.b.Logf("%s: %.2f (%.2f–%.2f)", name, all[len(all)/2], all[0], all[len(all)-1])
	}
}

func (e exportBenchmark) measure(command string) commandCost {
	ctx := e.b.Context()
	cluster, err := startDevCluster(ctx, e.sandbox, e.binary, 1)
	if err != nil {
		e.b.Fatal(err)
	}
	defer cluster.stop() //nolint:errcheck // the command reports the errors that matter
	idle := host.PeakMemory(cluster.pid)
	cmd := e.command(ctx, e.binary, strings.Fields(command+" --addr "+cluster.addr)...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	start := time.Now()
	if err := cmd.Start(); err != nil {
		e.b.Fatal(err)
	}
	stopSampling := samplePeakMemory(cmd.Process.Pid)
	err = cmd.Wait()
	cost := commandCost{seconds: time.Since(start).Seconds(), megabytes: float64(host.PeakMemory(cluster.pid)-idle) / 1e6}
	for _, client := range stopSampling() {
		cost.megabytes = max(cost.megabytes, client.megabytes)
	}
	if err != nil {
		e.b.Fatalf("cohort %s: %v\n%s", command, err, &stderr)
	}
	return cost
}

func (e exportBenchmark) writeLog(students int, dated bool) {
	file, err := os.Create(filepath.Join(e.dir, "log.csv"))
	if err != nil {
		e.b.Fatal(err)
	}
	config := simulate.DefaultConfig()
	config.Students = students
	write := simulate.WriteCSV
	if dated {
		write = simulate.WriteInterleaved
	}
	stats, err := write(file, config)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		e.b.Fatal(err)
	}
	e.b.Logf("%d answers", stats.Answers)
}
