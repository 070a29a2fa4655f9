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
	"text/tabwriter"
	"time"
)

type outcome string

const (
	passed      outcome = "ok"
	failed      outcome = "FAILED"
	timedOut    outcome = "TIMED OUT"
	interrupted outcome = "INTERRUPTED"
	notRun      outcome = "NOT RUN"
)

type result struct {
	suite   string
	outcome outcome
	took    time.Duration
	reason  string // why the suite was not run
	excerpt string // the part of a failed suite's output that explains the failure
}

// killDelay is how long the processes of a suite have to exit after SIGTERM.
const killDelay = 10 * time.Second

// A runner runs suites in the current directory.
type runner struct {
	out           io.Writer
	profiles      string        // directory of the coverage profiles
	limit         time.Duration // no suite starts that could end later; 0: no limit
	minCoverage   float64       // in percent
	coverageNeeds []string      // the minimum applies only if all these suites have passed
}

// run runs the suites in order, and returns an error if any failed. A failure does not stop the suites after it, and no
// suite is retried.
func (r runner) run(ctx context.Context, suites []suite) error {
	start := time.Now()
	var results []result
	for _, s := range suites {
		if reason := r.reasonNotToRun(ctx, s, time.Since(start)); reason != "" {
			results = append(results, result{suite: s.name, outcome: notRun, reason: reason})
			continue
		}
		fmt.Fprintf(r.out, "== %s: %s\n", s.name, s.about)
		begun := time.Now()
		var output strings.Builder
		outcome := r.runSuite(ctx, s, io.MultiWriter(r.out, &output))
		res := result{suite: s.name, outcome: outcome, took: time.Since(begun)}
		if outcome == failed || outcome == timedOut {
			res.excerpt = excerptFailure(output.String())
		}
		results = append(results, res)
		fmt.Fprintf(r.out, "== %s: %s after %.0f s\n\n", s.name, outcome, time.Since(begun).Seconds())
	}
	coverageErr := r.checkCoverage(results)
	for _, res := range results {
		if res.excerpt != "" {
			fmt.Fprintf(r.out, "== from the output of %s:\n%s\n\n", res.suite, res.excerpt)
		}
	}
	return errors.Join(r.printResults(results, time.Since(start)), coverageErr, ctx.Err())
}

func (r runner) reasonNotToRun(ctx context.Context, s suite, elapsed time.Duration) string {
	switch {
	case ctx.Err() != nil:
		return "the run was interrupted"
	case r.limit > 0 && elapsed+s.deadline+killDelay > r.limit:
		return fmt.Sprintf("its deadline of %v would end after the time limit of %v", s.deadline, r.limit)
	case s.needsData && os.Getenv("COHORT_TEST_DATA") == "":
		return "COHORT_TEST_DATA is not set"
	case s.needsRoot && os.Geteuid() != 0:
		return "it needs root"
	case s.precondition != "":
		if out, err := exec.CommandContext(ctx, s.precondition).CombinedOutput(); err != nil {
			return cmp.Or(strings.TrimSpace(string(out)), err.Error())
		}
	}
	return ""
}

func (r runner) runSuite(ctx context.Context, s suite, out io.Writer) outcome {
	limited, cancel := context.WithTimeout(ctx, s.deadline)
	defer cancel()
	cmd := exec.CommandContext(limited, "bash", "-euo", "pipefail", "-c", s.command)
	cmd.Stdout, cmd.Stderr = out, out
	// The caller's variables come after those of the suite, so they can override its counts. Go's own timeout is shorter
	// than the deadline, because it prints the stacks of a test that hangs.
	cmd.Env = slices.Concat(s.env, os.Environ(), []string{"TEST_TIMEOUT=" + (s.deadline * 9 / 10).String()})
	if s.coverage {
		cmd.Env = append(cmd.Env, "COVER_PROFILE="+filepath.Join(r.profiles, s.name))
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = killDelay
	err := cmd.Run()
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually nothing is left in the process group
	}
	switch {
	case ctx.Err() != nil:
		return interrupted
	case limited.Err() != nil:
		return timedOut
	case err != nil && !errors.Is(err, exec.ErrWaitDelay): // a process that was left behind may keep the output open
		fmt.Fprintln(r.out, err)
		return failed
	}
	return passed
}

// checkCoverage prints the statement coverage, and returns an error if it is complete and too low.
func (r runner) checkCoverage(results []result) error {
	files, err := filepath.Glob(filepath.Join(r.profiles, "*.out"))
	if err != nil {
		return err
	}
	byPackage, total, err := readCoverage(files)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(r.coverageNeeds), func(name string) bool {
		return slices.ContainsFunc(results, func(r result) bool { return r.suite == name && r.outcome == passed })
	})
	if len(missing) > 0 {
		fmt.Fprintf(r.out, "Statement coverage: %v. The minimum is not checked without these suites: %s\n\n", total, strings.Join(missing, " "))
		return nil
	}
	printCoverage(r.out, byPackage)
	fmt.Fprintf(r.out, "Statement coverage: %v. The minimum is %.0f %%.\n\n", total, r.minCoverage)
	if total.percent() < r.minCoverage {
		return fmt.Errorf("statement coverage is %v, below the minimum of %.0f %%", total, r.minCoverage)
	}
	return nil
}

// printResults prints the table of results, and returns an error that names the suites that failed.
func (r runner) printResults(results []result, took time.Duration) error {
	var failures []string
	table := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SUITE\tRESULT\tSECONDS")
	for _, res := range results {
		fmt.Fprintf(table, "%s\t%s\t%.0f\n", res.suite, res.outcome, res.took.Seconds())
		switch res.outcome {
		case passed:
		case notRun:
			fmt.Fprintf(r.out, "warning: the suite %s was NOT RUN: %s\n", res.suite, res.reason)
		default:
			failures = append(failures, res.suite)
		}
	}
	fmt.Fprintf(table, "total\t\t%.0f\n", took.Seconds())
	table.Flush()
	if len(failures) > 0 {
		return fmt.Errorf("these suites did not pass: %s", strings.Join(failures, " "))
	}
	return nil
}
