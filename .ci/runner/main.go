// Command runner runs the test suites of a tier, each with a deadline, and prints their results, coverage and timings.
// suites.go lists the suites, and schedule.go decides which of them run concurrently.
//
//	runner [-tier commit|release|soak] [-list] [SUITE...]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	"cohort/dataplane/support/envtest"
	"cohort/dataplane/support/tiertest"
)

const (
	// timeLimit is the maximum duration of "make test-all". It leaves time to report the results within CI's limit of
	// 90 minutes.
	timeLimit = 86 * time.Minute
	// suiteDeadline is meant to stop only a suite that hangs. It allows for an empty build cache on two slow, shared
	// cores.
	suiteDeadline = 40 * time.Minute
	// longDeadline replaces suiteDeadline in the longer tiers.
	longDeadline = 8 * time.Hour
)

// minCoverage is the minimum statement coverage, in percent.
const minCoverage = 90

func main() {
	tier := flag.String("tier", "commit", "the length of the suites: commit, release or soak")
	list := flag.Bool("list", false, "list the suites")
	flag.Parse()
	if *list {
		printSuites(os.Stdout, allSuites())
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := runTier(ctx, *tier, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func runTier(ctx context.Context, tierName string, names []string) error {
	defer envtest.Isolate()()
	tier, err := tiertest.Parse(tierName)
	if err != nil {
		return err
	}
	suites, err := selectSuites(allSuites(), tier, names)
	if err != nil {
		return err
	}
	r := runner{tier: tier, out: os.Stdout, reports: "bin/reports", deadline: suiteDeadline, limit: timeLimit, minCoverage: minCoverage}
	if tier != tiertest.Commit {
		r.deadline = longDeadline
		r.limit = 0
	}
	for _, s := range allSuites() {
		if s.coverage {
			r.coverageNeeds = append(r.coverageNeeds, s.name)
		}
	}
	if r.reports, err = filepath.Abs(r.reports); err != nil { // the path must be absolute, because each test runs in its package's directory
		return err
	}
	if err := errors.Join(os.RemoveAll(r.reports), os.MkdirAll(r.reports, 0o755)); err != nil {
		return err
	}
	return r.run(ctx, suites)
}

func printSuites(w io.Writer, suites []suite) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range suites {
		if s.soakOnly {
			s.about += " (make soak only)"
		}
		fmt.Fprintf(table, "%s\t%s\n", s.name, s.about)
	}
	table.Flush()
}
