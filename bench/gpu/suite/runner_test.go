package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/sleep"
)

// lasting returns a check with a limit of a minute, which ends with err after d.
func lasting(name, group string, d time.Duration, err error) check {
	run := func(ctx context.Context, _ shell, _ results, _ *result) error {
		if !sleep.For(ctx, d) {
			return context.Cause(ctx)
		}
		return err
	}
	return check{name: name, group: group, limit: time.Minute, run: run}
}

func newRunner(t *testing.T) *runner {
	t.Helper()
	return &runner{out: t.TempDir(), parallel: 2, report: func(result, results) {}}
}

func statuses(all results) (list []status) {
	for _, r := range all {
		list = append(list, r.Status)
	}
	return list
}

func TestRunner_LosesOnlyTheResultOfAHangOrAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := newRunner(t).runAll(t.Context(), []check{
			lasting("hang", "", time.Hour, nil),
			lasting("wrong", "", time.Second, errors.New("the weights differ")),
			lasting("old", "", 0, skipError("needs Hopper")),
			lasting("good", "", 2*time.Second, nil),
		})
		want := results{
			{Name: "hang", Status: failed, Seconds: 60, Detail: "exceeded its limit of 1m0s"},
			{Name: "wrong", Status: failed, Seconds: 1, Detail: "the weights differ"},
			{Name: "old", Status: skipped, Detail: "needs Hopper"},
			{Name: "good", Status: passed, Seconds: 2},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("results (-want +got):\n%s", diff)
		}
	})
}

func TestRunner_OverlapsOnlyTheChecksOfAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ended := map[string]float64{}
		r := newRunner(t)
		r.report = func(latest result, _ results) { ended[latest.Name] = time.Since(start).Seconds() }
		r.runAll(t.Context(), []check{
			lasting("a1", "a", 3*time.Second, nil),
			lasting("a2", "a", time.Second, nil),
			lasting("a3", "a", time.Second, nil), // waits for one of the two slots
			lasting("b", "b", time.Second, nil),
			lasting("timing1", "", time.Second, nil),
			lasting("timing2", "", time.Second, nil),
		})
		want := map[string]float64{"a1": 3, "a2": 1, "a3": 2, "b": 4, "timing1": 5, "timing2": 6}
		if diff := cmp.Diff(want, ended); diff != "" {
			t.Errorf("seconds until each check ended (-want +got):\n%s", diff)
		}
	})
}

func TestRunner_StopsWithoutAGPU(t *testing.T) {
	all := newRunner(t).runAll(t.Context(), []check{lasting("doctor", "", 0, errNoGPU), lasting("speed", "", 0, nil)})
	if diff := cmp.Diff([]status{failed, notRun}, statuses(all)); diff != "" {
		t.Errorf("statuses (-want +got):\n%s", diff)
	}
}

func TestRunChecks_EndsWithinEightMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options{out: t.TempDir(), cache: t.TempDir()}
		checks, err := o.selectedChecks()
		if err != nil {
			t.Fatal(err)
		}
		for k := range checks {
			checks[k].run = lasting("", "", time.Hour, nil).run
		}
		start := time.Now()
		if err := runChecks(t.Context(), o, checks, io.Discard); err == nil {
			t.Error("runChecks returned no error although every check hung")
		}
		if got, limit := time.Since(start), 8*time.Minute-stopGrace; got > limit {
			t.Errorf("the run took %v, want at most %v", got, limit)
		}
		all := readResults(t, o.out)
		if got := all[len(all)-1].Status; got != notRun {
			t.Errorf("the last result is %q, want %q", got, notRun)
		}
	})
}

func TestRunChecks_WritesEachResultAtOnce(t *testing.T) {
	o := options{out: t.TempDir(), cache: t.TempDir()}
	var seen results
	observer := check{name: "second", limit: time.Hour, run: func(context.Context, shell, results, *result) error {
		seen = readResults(t, o.out)
		_, err := os.Stat(filepath.Join(o.out, reportFile))
		return err
	}}
	if err := runChecks(t.Context(), o, []check{lasting("first", "", 0, nil), observer}, io.Discard); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]status{passed, notRun}, statuses(seen)); diff != "" {
		t.Errorf("statuses during the second check (-want +got):\n%s", diff)
	}
}

func readResults(t *testing.T, dir string) (all results) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "results.json"))
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		t.Error(err)
	}
	return all
}
