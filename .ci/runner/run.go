package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"cohort/dataplane/support/tiertest"
)

type outcome string

const (
	passed      outcome = "ok"
	failed      outcome = "FAILED"
	timedOut    outcome = "TIMED OUT"
	interrupted outcome = "INTERRUPTED"
	notRun      outcome = "NOT RUN" // the suite was skipped because a precondition is missing
)

type result struct {
	suite     string
	outcome   outcome
	wall, cpu time.Duration // cpu includes all child processes that were waited for
	reason    string        // why the suite was not run
	excerpt   string        // the part of a failed suite's output that explains the failure
}

// killDelay is how long the processes of a suite have to exit after SIGTERM.
const killDelay = 10 * time.Second

// A runner runs suites in the current directory.
type runner struct {
	tier          tiertest.Tier
	out           io.Writer
	reports       string        // absolute path of the directory for logs, coverage profiles and test timings
	deadline      time.Duration // timeout of each suite
	limit         time.Duration // timeout of the whole run; 0 means no limit
	minCoverage   float64       // in percent
	coverageNeeds []string      // names of the suites that must all pass before minCoverage is enforced
}

// run runs the suites, and returns an error if any failed or ran out of time. A failure does not stop the other suites,
// and no suite is retried.
func (r runner) run(ctx context.Context, suites []suite) error {
	start := time.Now()
	if r.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.limit)
		defer cancel()
	}
	r.out = &lockedWriter{w: r.out}
	results := make([]result, len(suites))
	runInLanes(suites, func(k int, overlaps bool) { results[k] = r.runSuite(ctx, suites[k], overlaps) })

	timingsErr := printSlowest(r.out, r.reports)
	coverageErr := r.checkCoverage(results)
	return errors.Join(printResults(r.out, results, time.Since(start)), timingsErr, coverageErr)
}

// runSuite runs a suite unless a precondition is missing. If the suite overlaps with others, its output is printed in one
// piece when it ends. Its log file can be read before that.
func (r runner) runSuite(ctx context.Context, s suite, overlaps bool) result {
	if reason := missingPrecondition(ctx, s); reason != "" && ctx.Err() == nil {
		return result{suite: s.name, outcome: notRun, reason: reason}
	}
	log, err := os.Create(filepath.Join(r.reports, s.name+".log"))
	if err != nil {
		return result{suite: s.name, outcome: failed, excerpt: err.Error()}
	}
	defer log.Close()
	fmt.Fprintf(r.out, "== %s: %s\n", s.name, s.about)
	var output strings.Builder
	writers := []io.Writer{&output, log}
	if !overlaps {
		writers = append(writers, r.out)
	}
	res := r.runCommand(ctx, s, io.MultiWriter(writers...))
	if res.outcome == failed || res.outcome == timedOut {
		res.excerpt = excerptFailure(output.String())
	}
	heldBack := ""
	if overlaps {
		heldBack = fmt.Sprintf("== output of %s:\n%s", s.name, &output)
	}
	fmt.Fprintf(r.out, "%s== %s: %s after %.0f s\n\n", heldBack, s.name, res.outcome, res.wall.Seconds())
	return res
}

// missingPrecondition returns why this machine cannot run the suite, or "" if it can.
func missingPrecondition(ctx context.Context, s suite) string {
	switch {
	case s.needsData && os.Getenv("COHORT_TEST_DATA") == "":
		return "it needs the real student logs, and COHORT_TEST_DATA is not set"
	case s.needsRoot && os.Geteuid() != 0:
		return "it needs root"
	case s.precondition != "":
		if out, err := exec.CommandContext(ctx, s.precondition).CombinedOutput(); err != nil {
			return cmp.Or(strings.TrimSpace(string(out)), err.Error())
		}
	}
	return ""
}

// runCommand runs the suite's command until its deadline or the end of the run's time limit, whichever comes first.
func (r runner) runCommand(ctx context.Context, s suite, out io.Writer) result {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, r.deadline)
	defer cancel()
	deadline, _ := ctx.Deadline()
	cmd := exec.CommandContext(ctx, "nice", "-n", s.niceness(), "bash", "-euo", "pipefail", "-c", s.command)
	cmd.Stdout = out
	cmd.Stderr = out
	// This process's environment comes after the suite's, so the user can override the suite's iteration counts.
	// TEST_TIMEOUT expires before the deadline, so that "go test" can print the stacks of a test that hangs.
	report := filepath.Join(r.reports, s.name)
	cmd.Env = slices.Concat(s.env, os.Environ(), []string{
		"TEST_TIMEOUT=" + (deadline.Sub(start) * 9 / 10).String(), "TEST_TIMINGS=" + report,
		tiertest.Variable + "=" + string(r.tier),
	})
	if s.coverage {
		cmd.Env = append(cmd.Env, "COVER_PROFILE="+report)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = killDelay
	err := cmd.Run()

	res := result{suite: s.name, outcome: passed, wall: time.Since(start)}
	if cmd.ProcessState != nil {
		res.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // kill any processes that the suite left behind
	}
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		res.outcome = timedOut
	case ctx.Err() != nil:
		res.outcome = interrupted
	case err != nil && !errors.Is(err, exec.ErrWaitDelay): // ErrWaitDelay only means that a leftover process kept the output open
		fmt.Fprintln(out, err)
		res.outcome = failed
	}
	return res
}
