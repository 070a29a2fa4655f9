package idle

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/dataplane/support/sleep"
)

func TestProcessUsage_IsParsedFromProcFiles(t *testing.T) {
	const (
		stat   = "42 (a) b) S 1 42 42 0 -1 4194560 9000 0 12 0 150 25 0 0 20 0 9 0 1234"
		memory = "00400000-7fff00000000 ---p 00000000 00:00 0    [rollup]\nRss:     2560 kB\nPss:       99 kB\nPss_Dirty:  1 kB\n"
	)
	want := Use{CPU: 1750 * time.Millisecond, Resident: 2560, Shared: 99}
	if got, err := parseUse(stat, memory); err != nil || got != want {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
	for _, corrupt := range [][2]string{{"", memory}, {stat[:40], memory}, {strings.Replace(stat, "150", "x", 1), memory}, {stat, ""}} {
		if _, err := parseUse(corrupt[0], corrupt[1]); err == nil {
			t.Errorf("%q is accepted", corrupt)
		}
	}
}

const (
	settleTime  = 30 * time.Second // the wait between the last node's join and the measurement
	measureTime = time.Minute
)

// BenchmarkIdle compares this binary with the commits or binaries that COHORT_RELEASES lists. All clusters run at the
// same time, so that other load on the machine affects them equally.
func BenchmarkIdle(b *testing.B) {
	ctx, cancel := context.WithTimeout(b.Context(), 20*time.Minute)
	defer cancel()
	names, binaries := []string{"this"}, []string{build(ctx, b, "")}
	for name := range strings.FieldsSeq(os.Getenv("COHORT_RELEASES")) {
		names, binaries = append(names, filepath.Base(name)), append(binaries, build(ctx, b, name))
	}
	var clusters []*Cluster
	for _, binary := range binaries {
		clusters = append(clusters, start(ctx, b, binary))
	}
	sleep.For(ctx, settleTime)
	for b.Loop() {
		before, began := use(b, clusters), time.Now()
		sleep.For(ctx, measureTime)
		after, took := use(b, clusters), time.Since(began)
		spent := func(k int) float64 { return float64(after[k].CPU - before[k].CPU) }
		for k, name := range names {
			b.ReportMetric(100*spent(k)/float64(took), name+"-%core")
			b.ReportMetric(float64(after[k].Resident)/1000, name+"-resident-MB")
			b.ReportMetric(float64(after[k].Shared)/1000, name+"-MB")
			if k > 0 {
				b.ReportMetric(spent(0)/spent(k), "this/"+name)
			}
		}
	}
	b.ReportMetric(0, "ns/op") // suppresses a meaningless metric
}

// build returns the path of a fresh copy of a binary. name is a binary's path, a commit to build, or empty to build the
// working tree. A binary's resident size depends on how its file entered the page cache, so all binaries are copied in
// the same way.
func build(ctx context.Context, b *testing.B, name string) string {
	b.Helper()
	path, err := name, error(nil)
	if name == "" {
		path, err = chaos.Build(ctx, b.TempDir())
	} else if _, missing := os.Stat(name); missing != nil {
		path, err = chaos.BuildRelease(ctx, name)
	}
	if err != nil {
		b.Fatal(err)
	}
	text, err := os.ReadFile(path)
	to := filepath.Join(b.TempDir(), "cohort")
	if err == nil {
		err = os.WriteFile(to, text, 0o700)
	}
	if err != nil {
		b.Fatal(err)
	}
	return to
}

func start(ctx context.Context, b *testing.B, binary string) *Cluster {
	b.Helper()
	c, err := Start(ctx, binary, b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := c.Close(); err != nil {
			b.Error(err)
		}
	})
	return c
}

func use(b *testing.B, clusters []*Cluster) (all []Use) {
	b.Helper()
	for _, c := range clusters {
		u, err := c.Use()
		if err != nil {
			b.Fatal(err)
		}
		all = append(all, u)
	}
	return all
}
