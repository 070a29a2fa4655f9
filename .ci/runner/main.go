// Command runner runs the test suites of "make test-all" and "make soak" one after another, each with a deadline, and
// prints a table of the results. suites.go lists the suites.
//
//	runner [-soak] [-list] [SUITE...]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"
)

// timeLimit is when "make test-all" must have ended, so that CI, which allows 90 minutes, gets a result.
const timeLimit = 80 * time.Minute

// Minimum statement coverage, in percent.
const (
	minCoverage     = 88
	minSoakCoverage = 90
)

func main() {
	soak := flag.Bool("soak", false, "use the long counts, and add the suites that run only in make soak")
	list := flag.Bool("list", false, "list the suites")
	flag.Parse()
	if *list {
		printSuites(os.Stdout, allSuites())
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := runTier(ctx, *soak, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func runTier(ctx context.Context, soak bool, names []string) error {
	suites, err := selectSuites(allSuites(), soak, names)
	if err != nil {
		return err
	}
	r := runner{out: os.Stdout, profiles: "bin/coverage", limit: timeLimit, minCoverage: minCoverage}
	if soak {
		r.limit, r.minCoverage = 0, minSoakCoverage
	}
	if len(names) == 0 {
		suites = rotateLongSuites(suites, countCommits(ctx))
	}
	for _, s := range allSuites() {
		if s.coverage {
			r.coverageNeeds = append(r.coverageNeeds, s.name)
		}
	}
	if err := errors.Join(os.RemoveAll(r.profiles), os.MkdirAll(r.profiles, 0o755)); err != nil {
		return err
	}
	return r.run(ctx, suites)
}

// countCommits returns the number of commits up to HEAD, or 0 outside a git repository.
func countCommits(ctx context.Context) int {
	out, _ := exec.CommandContext(ctx, "git", "rev-list", "--count", "HEAD").Output()
	n, _ := strconv.Atoi(strings.TrimSpace(string(out)))
	return n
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
