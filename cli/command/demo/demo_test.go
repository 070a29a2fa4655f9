package demo

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/samplelog"
	"cohort/coordinator/jobfile"
	"cohort/dkt/simulate"
)

// The printed commands can be pasted into a shell, even if skill names contain special characters.
func TestDemo_QuotesPrintedCommandsForTheShell(t *testing.T) {
	t.Parallel()
	e := exampleRequests([]string{`it's <a> "b"`}, "")[0]
	want := `curl http://h:1/invocations -H 'Content-Type: application/json' -d '{"instances":[{"skills":["it'\''s <a> \"b\"","it'\''s <a> \"b\"","it'\''s <a> \"b\""],"correct":[0,1,1]}],"params":{"skills":["it'\''s <a> \"b\""],"output":"named"}}'`
	if got := e.curl("http://h:1"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	want = `curl 'http://h:1/v1/students/ada/attempts?model=a%26b' -H`
	if got := exampleRequests([]string{"1", "2"}, "a&b")[1].curl("http://h:1"); !strings.HasPrefix(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestShortenMiddle_KeepsBothEnds(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"short": "short", "0123456789": "0123456789", "0123456789a": "012 … 89a", "éééééééééééé": "ééé … ééé",
	} {
		if got := shortenMiddle(text, 10); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestDemo_EstimatesRowCountFromStartOfFile(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates three logs: make test-all runs it")
	}
	t.Parallel()
	dir := t.TempDir()
	link := filepath.Join(t.TempDir(), "link.csv")
	want := map[string]float64{}
	for _, name := range []string{"a.csv", "b.csv", "../packed.csv.gz"} {
		stats, err := samplelog.SimulateFile(t.Context(), filepath.Join(dir, name), simulate.DefaultConfig())
		if err != nil {
			t.Fatal(err)
		}
		rows := float64(stats.Answers)
		want[filepath.Join(dir, name)], want[link], want[dir] = rows, rows, 2*rows
	}
	if err := os.Symlink(filepath.Join(dir, "a.csv"), link); err != nil {
		t.Fatal(err)
	}
	for path, rows := range want {
		if got, err := estimateRows(t.Context(), path); err != nil || math.Abs(got/rows-1) > 0.25 {
			t.Errorf("%s: %.0f rows, want about %.0f: %v", path, got, rows, err)
		}
	}
}

func TestDemo_EstimatesDurationFromRowsSpeedAndSettings(t *testing.T) {
	t.Parallel()
	plain := jobfile.DefaultSpecOf(jobfile.ReKT)
	studied := specForSimulation(plain)
	studied.Tune.Epochs = trialEpochs
	fixed := plain
	fixed.DefaultEpochs = false
	for _, c := range []struct {
		spec        jobfile.Spec
		rows, speed float64
		want        string
	}{
		{plain, 100, 250_000, "5 seconds"},
		{plain, 325_000, 250_000, "10 seconds"},
		{studied, 325_000, 250_000, "30 seconds"},
		{plain, 20_000_000, 250_000, "10 minutes"},
		{fixed, 20_000_000, 250_000, "8 minutes"}, // six epochs instead of nine
		{plain, 20_000_000, 10_000, "3 hours"},
		{jobfile.DefaultSpec(), 325_000, 50_000, "2 minutes"}, // early stopping
	} {
		if got := roughDuration(estimateSeconds(c.spec, c.rows, c.speed)); got != c.want {
			t.Errorf("%.0f rows at %.0f a second: %s, want %s", c.rows, c.speed, got, c.want)
		}
	}
}

func TestGatesLine_NamesTheBaseline(t *testing.T) {
	t.Parallel()
	for production, want := range map[int]string{0: "AUC 2 % above the per-skill mean", 3: "AUC 2 % above version 3"} {
		if got := gatesLine(jobfile.GatesSpec{Improvement: 0.02}, production); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
