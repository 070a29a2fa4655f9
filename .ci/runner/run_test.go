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
)

// runSuites returns the rows of the result table as "suite result", all output, and the runner's error.
func runSuites(t *testing.T, r runner, suites ...suite) (rows []string, output string, err error) {
	t.Helper()
	var out strings.Builder
	r.out, r.profiles = &out, t.TempDir()
	for k := range suites {
		if suites[k].deadline == 0 {
			suites[k].deadline = time.Minute
		}
	}
	err = r.run(t.Context(), suites)
	for _, row := range regexp.MustCompile(`(?m)^(\w+) +(ok|[A-Z][A-Z ]*[A-Z]) +\d+$`).FindAllStringSubmatch(out.String(), -1) {
		rows = append(rows, row[1]+" "+row[2])
	}
	return rows, out.String(), err
}

func TestRun_ContinuesAfterAFailureOrAHang(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	rows, _, err := runSuites(t, runner{},
		suite{name: "broken", command: "printf x >> " + calls + "; false; true"},
		suite{name: "hangs", command: "tail -f /dev/null & wait", deadline: 100 * time.Millisecond},
		suite{name: "good", command: "true"})
	if d := cmp.Diff([]string{"broken FAILED", "hangs TIMED OUT", "good ok"}, rows); d != "" || err == nil {
		t.Errorf("got error %v, want one; table (-want +got):\n%s", err, d)
	}
	if got, _ := os.ReadFile(calls); string(got) != "x" {
		t.Errorf("the failing suite ran %d times, want once", len(got))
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

func TestRun_StartsNoSuiteThatCouldExceedTheLimit(t *testing.T) {
	rows, output, err := runSuites(t, runner{limit: time.Hour},
		suite{name: "slow", command: "false", deadline: time.Hour}, suite{name: "quick", command: "true"})
	if d := cmp.Diff([]string{"slow NOT RUN", "quick ok"}, rows); d != "" || err != nil || !strings.Contains(output, "warning") {
		t.Errorf("got error %v, want none but a warning; table (-want +got):\n%s\n%s", err, d, output)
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

func namesOf(suites []suite) (names []string) {
	for _, s := range suites {
		names = append(names, s.name)
	}
	return names
}

func TestSelectSuites_Tiers(t *testing.T) {
	all := []suite{{name: "both", soakEnv: "N=9"}, {name: "sweep", soakOnly: true}}
	if got, _ := selectSuites(all, false, nil); len(got) != 1 || got[0].env != nil {
		t.Errorf("test-all: got %+v, want one suite without long counts", got)
	}
	if got, _ := selectSuites(all, true, nil); len(got) != 2 || !slices.Equal(got[0].env, []string{"N=9"}) {
		t.Errorf("soak: got %+v, want both suites with long counts", got)
	}
	for _, name := range []string{"sweep", "misspelt"} {
		if got, err := selectSuites(all, false, []string{name}); err == nil {
			t.Errorf("test-all with %s: got %+v, want an error", name, got)
		}
	}
}

func TestRotateLongSuites_KeepsEverySuite(t *testing.T) {
	all := []suite{{name: "a", long: true}, {name: "short"}, {name: "b", long: true}, {name: "c", long: true}}
	for n, want := range []string{"short a b c", "short b c a", "short c a b", "short a b c"} {
		if got := strings.Join(namesOf(rotateLongSuites(all, n)), " "); got != want {
			t.Errorf("commit %d: got %q, want %q", n, got, want)
		}
	}
}

func TestAllSuites_MayStartInARunOfFiftyMinutes(t *testing.T) {
	suites, _ := selectSuites(allSuites(), false, nil)
	for _, s := range suites {
		if s.deadline <= 0 || 50*time.Minute+s.deadline+killDelay > timeLimit {
			t.Errorf("%s has the deadline %v, want one that ends by %v", s.name, s.deadline, timeLimit)
		}
	}
}
