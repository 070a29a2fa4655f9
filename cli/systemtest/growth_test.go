//go:build linux

package systemtest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

// dirSize returns the total size of the files below a directory, in MB.
func dirSize(b *testing.B, dir string) float64 {
	b.Helper()
	total := int64(0)
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return ignoreGone(err)
		}
		s, err := os.Stat(path)
		if err == nil {
			total += s.Size()
		}
		return ignoreGone(err)
	})
	if err != nil {
		b.Fatal(err)
	}
	return float64(total) / 1e6
}

// ignoreGone ignores the error for a file that was removed during the walk.
func ignoreGone(err error) error {
	if os.IsNotExist(err) {
		return nil
	}
	return err
}

// BenchmarkDataDir measures how a coordinator's data directory grows with small jobs:
//
//	go test ./cli -run '^$' -bench DataDir -benchtime 200x -timeout 1h
//
// Each job is the same training run with a different seed. Garbage collection runs after each tenth of the jobs.
func BenchmarkDataDir(b *testing.B) {
	for name, rules := range map[string]wire.Retention{
		"all": {Grace: time.Hour}, "newest=20": {Newest: 20, Grace: time.Nanosecond},
	} {
		b.Run(name, func(b *testing.B) {
			dir := b.TempDir()
			c := startClusterOf(b, node.Config{Workers: 1, DataDir: dir, Retention: rules})
			dir = filepath.Join(dir, "c1")
			events := simulated(b, simulate.Config{Students: 300, Skills: 10, Answers: 30, Seed: 1})
			job := write(b, "small.yaml", fmt.Sprintf("name: small\ndata: {events: %q}\ntrain: {workers: 1, epochs: 1}\n", events))
			for k := range b.N {
				cohort(b, "", nil, "job", "run", job, "-q", "--set", fmt.Sprint("train.seed=", k+1), "--addr", c.URL()).expect(b, 0, "")
				if (k+1)%max(1, b.N/10) != 0 {
					continue
				}
				cohort(b, "", nil, "operator", "gc", "--addr", c.URL()).expect(b, 0, "")
				parts := []string{fmt.Sprintf("| %d | %.1f", k+1, dirSize(b, dir))}
				for _, part := range []string{"blobs", "stream", "raft"} {
					parts = append(parts, fmt.Sprintf("%.1f", dirSize(b, filepath.Join(dir, part))))
				}
				b.Log(strings.Join(parts, " | "), "|")
			}
			b.ReportMetric(dirSize(b, dir), "MB")
		})
	}
}
