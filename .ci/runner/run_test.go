package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/tiertest"
)

// runSuites returns the rows of the result table as "suite result", all output, and the runner's error.
func runSuites(t *testing.T, r runner, suites ...suite) (rows []string, output string, err error) {
	t.Helper()
	var out strings.Builder
	r.out, r.reports = &out, t.TempDir()
	if r.deadline == 0 {
		r.deadline = 5 * time.Minute
	}
	err = r.run(t.Context(), suites)
	for _, row := range regexp.MustCompile(`(?m)^(\w+) +(ok|[A-Z][A-Z ]*[A-Z]) +\d+ +\d+$`).FindAllStringSubmatch(out.String(), -1) {
		rows = append(rows, row[1]+" "+row[2])
	}
	return rows, out.String(), err
}

func TestRun_ContinuesAfterAFailure(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	rows, _, err := runSuites(t, runner{},
		suite{name: "broken", command: "printf x >> " + calls + "; false; true"},
		suite{name: "good", command: "true"})
	if d := cmp.Diff([]string{"broken FAILED", "good ok"}, rows); d != "" || err == nil {
		t.Errorf("got error %v, want one; table (-want +got):\n%s", err, d)
	}
	if got, _ := os.ReadFile(calls); string(got) != "x" {
		t.Errorf("the failing suite ran %d times, want once", len(got))
	}
}

func TestRun_OverridesAnInheritedTier(t *testing.T) {
	t.Setenv(tiertest.Variable, "soak")
	_, output, err := runSuites(t, runner{tier: tiertest.Release}, suite{name: "prints", command: "echo tier=$COHORT_TIER"})
	if err != nil || !strings.Contains(output, "tier=release") {
		t.Errorf("got error %v, want the tier release in:\n%s", err, output)
	}
}

func TestRun_RepeatsFailuresAtTheEnd(t *testing.T) {
	_, output, _ := runSuites(t, runner{},
		suite{name: "go", command: "seq 100; echo '=== FAIL: TestIt'; echo the reason; seq 100; false"},
		suite{name: "script", command: "seq 100; echo last words; false"},
		suite{name: "good", command: "echo '--- FAIL is only text here'"})
	_, end, _ := strings.Cut(output, "== good: ok")
	for text, want := range map[string]bool{"go:\n=== FAIL: TestIt\nthe reason\n": true, "last words": true, "\n50\n": false, "only text": false} {
		if strings.Contains(end, text) != want {
			t.Errorf("the end of the output contains %q: got %t, want %t:\n%s", text, !want, want, end)
		}
	}
}

func TestRun_SkipsSuiteWhosePreconditionFails(t *testing.T) {
	rows, _, err := runSuites(t, runner{},
		suite{name: "unmet", precondition: "false", command: "false"}, suite{name: "met", precondition: "true", command: "true"})
	if want := []string{"unmet NOT RUN", "met ok"}; err != nil || !slices.Equal(rows, want) {
		t.Errorf("got %q and error %v, want %q", rows, err, want)
	}
}

func TestRun_FailsWhenTimeRunsOut(t *testing.T) {
	hangs := suite{name: "hangs", command: "tail -f /dev/null & wait"}
	for name, c := range map[string]struct {
		runner runner
		suites []suite
		want   []string
	}{
		"deadline": {runner{deadline: 100 * time.Millisecond}, []suite{hangs}, []string{"hangs TIMED OUT"}},
		"limit": {
			runner{deadline: time.Hour, limit: 100 * time.Millisecond},
			[]suite{hangs, {name: "late", command: "true", precondition: "true"}},
			[]string{"hangs TIMED OUT", "late TIMED OUT"},
		},
	} {
		if rows, _, err := runSuites(t, c.runner, c.suites...); err == nil || !slices.Equal(rows, c.want) {
			t.Errorf("%s: got %q and error %v, want %q and an error", name, rows, err, c.want)
		}
	}
}

func TestRun_StartsASuiteWhoseDeadlineExceedsTheLimit(t *testing.T) {
	rows, output, err := runSuites(t, runner{deadline: 2 * time.Hour, limit: time.Hour}, suite{name: "long", command: `echo "timeout $TEST_TIMEOUT"`})
	if want := []string{"long ok"}; err != nil || !slices.Equal(rows, want) {
		t.Fatalf("got %q and error %v, want %q", rows, err, want)
	}
	timeout, err := time.ParseDuration(regexp.MustCompile(`timeout (\S+)`).FindStringSubmatch(output)[1])
	if err != nil || timeout >= time.Hour {
		t.Errorf("go test got the timeout %v (error %v), want less than the limit of 1h", timeout, err)
	}
}

// Opening one end of a named pipe blocks until the other end is opened, so the two suites finish only if they run
// concurrently.
func TestRun_OverlapsLanesAndKeepsTheirOutputApart(t *testing.T) {
	t.Chdir(t.TempDir())
	rows, output, err := runSuites(t, runner{},
		suite{name: "first", command: "mkfifo pipe"},
		suite{name: "reads", lane: busy, command: "echo r1; cat pipe; echo r2"},
		suite{name: "follows", lane: busy, command: "touch followed"},
		suite{name: "writes", lane: waiting, command: "echo w1; test ! -e followed; true > pipe; echo w2"},
		suite{name: "last", command: "test -e followed"})
	if want := []string{"first ok", "reads ok", "follows ok", "writes ok", "last ok"}; err != nil || !slices.Equal(rows, want) {
		t.Errorf("got %q and error %v, want %q", rows, err, want)
	}
	if !strings.Contains(output, "r1\nr2\n") || !strings.Contains(output, "w1\nw2\n") {
		t.Errorf("got output that is mixed, want each suite's in one piece:\n%s", output)
	}
}

func TestRun_ListsTheSlowestPackagesAndTests(t *testing.T) {
	_, output, err := runSuites(t, runner{}, suite{name: "unit", command: `{
		for n in $(seq 30); do printf '{"Package":"cohort/p","Test":"Test%d","Elapsed":%d}\n' $n $n; done
		echo '{"Package":"cohort/p","Test":"Test1/sub","Elapsed":99}'
		echo '{"Package":"cohort/p","Elapsed":50}'
		echo '{"Package":"p","User":5,"System":2}'
		echo '{"Package":"cut'
	} > $TEST_TIMINGS.timings`})
	if err != nil {
		t.Fatal(err)
	}
	for row, want := range map[string]bool{"p +unit +50 +7": true, "p Test30 +unit +30": true, "p Test11 .*": true, "p Test10 .*": false, ".*/sub.*": false} {
		if got := regexp.MustCompile("(?m)^" + row + "$").MatchString(output); got != want {
			t.Errorf("the output has the row %q: got %t, want %t:\n%s", row, got, want, output)
		}
	}
}

func TestRun_ChecksCoverageOnlyIfItIsComplete(t *testing.T) {
	covering := func(name string, first, second int) suite {
		profile := fmt.Sprintf(`mode: set\np/f.go:1.1,2.1 8 %d\np/f.go:3.1,4.1 1 %d\np/f.go:5.1,6.1 1 0\n`, first, second)
		return suite{name: name, coverage: true, command: "printf '" + profile + "' > $COVER_PROFILE.out"}
	}
	a, b := covering("a", 1, 0), covering("b", 0, 1)
	for _, c := range []struct {
		suites  []suite
		minimum float64
		want    string
		fails   bool
	}{
		{[]suite{a, b}, 90, "90.0 % of 10", false},
		{[]suite{a, b}, 91, "90.0 % of 10", true},
		{[]suite{a}, 91, "80.0 % of 10", false},
	} {
		_, output, err := runSuites(t, runner{minCoverage: c.minimum, coverageNeeds: []string{"a", "b"}}, c.suites...)
		if (err != nil) != c.fails || !strings.Contains(output, c.want) {
			t.Errorf("%d suites, minimum %v: got error %v, want failure %v and %q in:\n%s", len(c.suites), c.minimum, err, c.fails, c.want, output)
		}
	}
}

func TestSelectSuites_RunsRaceAloneOnlyForARelease(t *testing.T) {
	for tier, want := range map[tiertest.Tier]lane{tiertest.Commit: busy, tiertest.Release: alone} {
		got, err := selectSuites(allSuites(), tier, []string{"race"})
		if err != nil {
			t.Fatal(err)
		}
		if got[0].lane != want {
			t.Errorf("lane in the tier %s = %d, want %d", tier, got[0].lane, want)
		}
	}
}

func TestSelectSuites_SelectsByTier(t *testing.T) {
	all := []suite{{name: "both", soakEnv: "N=9", lane: busy}, {name: "sweep", soakOnly: true}}
	if got, _ := selectSuites(all, tiertest.Commit, nil); len(got) != 1 || !slices.Equal(got[0].env, []string{"RAPID_SEED=1"}) {
		t.Errorf("test-all: got %+v, want one suite with a fixed seed and without long counts", got)
	}
	if got, _ := selectSuites(all, tiertest.Release, nil); len(got) != 1 || got[0].env != nil || got[0].lane != busy {
		t.Errorf("test-release: got %+v, want one suite in its lane, without a fixed seed", got)
	}
	if got, _ := selectSuites(all, tiertest.Soak, nil); len(got) != 2 || !slices.Equal(got[0].env, []string{"N=9"}) || got[0].lane != alone {
		t.Errorf("soak: got %+v, want both suites alone, with long counts", got)
	}
	for _, name := range []string{"sweep", "misspelt"} {
		if got, err := selectSuites(all, tiertest.Commit, []string{name}); err == nil {
			t.Errorf("test-all with %s: got %+v, want an error", name, got)
		}
	}
}
