//go:build linux

package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"cohort/dataplane/support/host"
)

// importedLog is a way to write the same answers.
type importedLog struct {
	name      string
	layout    string // of the times; empty for Unix seconds
	files     int
	reference string // the log with which this log is compared
	hasRepeat bool   // a row repeats, as is likely if times have no seconds, so the import must locate it
}

// BenchmarkImport measures the CPU time of "cohort data import", in the command and the cluster, for a million answers in several
// forms. Each iteration imports every form once. It needs bin/cohort, or another binary in COHORT_BINARY.
func BenchmarkImport(b *testing.B) {
	binary, err := filepath.Abs(cmp.Or(os.Getenv("COHORT_BINARY"), "../bin/cohort"))
	if err != nil {
		b.Fatal(err)
	}
	logs := []importedLog{
		{name: "iso", layout: time.DateTime, files: 1, reference: "iso"},
		{name: "american", layout: "1/2/2006 15:04", files: 1, reference: "iso", hasRepeat: true},
		{name: "moodle", layout: "2 January 2006  3:04 PM", files: 1, reference: "iso", hasRepeat: true},
		{name: "one-file", files: 1, reference: "one-file"},
		{name: "2000-files", files: 2000, reference: "one-file"},
	}
	s := sandbox{dir: b.TempDir(), threads: runtime.NumCPU()}
	for _, l := range logs {
		if err := l.write(s.dir); err != nil {
			b.Fatal(err)
		}
	}
	seconds := map[string][]float64{}
	for b.Loop() {
		for _, l := range logs {
			seconds[l.name] = append(seconds[l.name], measureImport(b, s, binary, l.path()).Seconds())
		}
	}
	median := func(name string) float64 { return slices.Sorted(slices.Values(seconds[name]))[len(seconds[name])/2] }
	for _, l := range logs {
		all := seconds[l.name]
		ratio := median(l.name) / median(l.reference)
		b.Logf("%s: %.2f s (%.2f–%.2f), %.2f times %s", l.name, median(l.name), slices.Min(all), slices.Max(all), ratio, l.reference)
	}
}

// measureImport returns the CPU time of an import into an empty cluster, without the cluster's start.
func measureImport(b *testing.B, s sandbox, binary, path string) time.Duration {
	if err := os.RemoveAll(filepath.Join(s.dir, "cluster")); err != nil {
		b.Fatal(err)
	}
	cluster, err := startDevCluster(b.Context(), s, binary, 1)
	if err != nil {
		b.Fatal(err)
	}
	defer cluster.stop() //nolint:errcheck // the command reports the errors that matter
	before := host.CPUTimeOf(cluster.pid)
	cmd := s.command(b.Context(), binary, "data", "import", path, "--addr", cluster.addr)
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("import %s: %v\n%s", path, err, out)
	}
	return cpuTime(cmd) + host.CPUTimeOf(cluster.pid) - before
}

func (l importedLog) path() string {
	if l.files == 1 {
		return l.name + ".csv"
	}
	return l.name
}

// write writes the answers of 10,000 students in order of time.
func (l importedLog) write(dir string) error {
	const answers, start, gap = 1_000_000, 1_750_000_000, 20
	random := rand.New(rand.NewPCG(1, 1))
	rows := answers / l.files
	for file := range l.files {
		text := bytes.NewBufferString("user_id,problem_id,skill_id,correct,timestamp\n")
		for k := file * rows; k < (file+1)*rows; k++ {
			at := time.Unix(start+gap*int64(k), 0).UTC()
			written := strconv.FormatInt(at.Unix(), 10)
			if l.layout != "" {
				written = at.Format(l.layout)
			}
			item := random.IntN(2000)
			row := fmt.Sprintf("%d,%d,%d,%d,%s\n", random.IntN(10_000), item, item/20, min(random.IntN(3), 1), written)
			text.WriteString(row)
			if k == answers/2 && l.hasRepeat {
				text.WriteString(row)
			}
		}
		path := filepath.Join(dir, l.path())
		if l.files > 1 {
			path = filepath.Join(path, fmt.Sprintf("%04d.csv", file))
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return nil
}
