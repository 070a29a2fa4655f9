// Command suite checks and times cohort on a GPU, and writes the results as Markdown tables. The script bench/gpu/run
// builds it into an archive, together with the programs that it runs.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	// Without this, a closed pipe would end the program before it has stopped its commands.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	exitCode := executeCommandLine(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(exitCode)
}

// executeCommandLine returns 0 if no check has failed and all have run, 2 for a usage error, and otherwise 1.
func executeCommandLine(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parseOptions(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	var checks []check
	if err == nil {
		checks, err = o.selectedChecks()
	}
	if err != nil {
		_, _ = fmt.Fprintln(stderr, "error:", err)
		return 2
	}
	if o.list {
		for _, c := range checks {
			_, _ = fmt.Fprintf(stdout, "%-32s limit %v\n", c.name, c.limit)
		}
		return 0
	}
	if err := runChecks(ctx, o, checks, stdout); err != nil {
		_, _ = fmt.Fprintln(stderr, "error:", err)
		return 1
	}
	return 0
}

// runChecks runs the checks until the deadline, and rewrites the result files after each.
func runChecks(ctx context.Context, o options, checks []check, progress io.Writer) error {
	if err := errors.Join(os.MkdirAll(o.out, 0o750), os.MkdirAll(filepath.Join(o.cache, "driver"), 0o700)); err != nil {
		return err
	}
	deadline := o.deadlineFor(checks)
	// The reserve lets the running commands stop.
	ctx, cancel := context.WithTimeoutCause(ctx, deadline-2*stopGrace, fmt.Errorf("the run reached its deadline of %v", deadline))
	defer cancel()

	start := time.Now()
	var writeErr error
	r := runner{out: o.out, env: slices.Concat(inheritedVariables(os.Environ()), o.environment()), parallel: max(o.cores/2, 2)}
	r.report = func(latest result, all results) {
		elapsed := time.Since(start)
		notes := append(o.notes(), fmt.Sprintf("The run took %.0f s.", elapsed.Seconds()))
		writeErr = cmp.Or(writeErr, writeResults(o.out, all, notes))
		_, _ = fmt.Fprintf(progress, "%4.0f s  %-7s  %-28s %5.1f s  %.200s\n",
			elapsed.Seconds(), latest.Status, latest.Name, latest.Seconds, latest.Detail)
	}
	all := r.runAll(ctx, checks)
	_, _ = fmt.Fprintln(progress, goalsTable(all).markdown())
	_, _ = fmt.Fprintf(progress, "%s The tables are in %s.\n", summarizeResults(all), filepath.Join(o.out, reportFile))
	if writeErr != nil {
		return fmt.Errorf("write the results: %w", writeErr)
	}
	if all.count(failed)+all.count(notRun) > 0 {
		return fmt.Errorf("not all checks have passed; their logs are in %s", o.out)
	}
	return nil
}

// inheritedVariables removes the variables that would direct cohort to the user's cluster or configuration.
func inheritedVariables(environment []string) []string {
	return slices.DeleteFunc(environment, func(entry string) bool {
		return strings.HasPrefix(entry, "COHORT_") && !strings.HasPrefix(entry, "COHORT_GPU_") && !strings.HasPrefix(entry, "COHORT_SEED=")
	})
}

const reportFile = "results.md"

// writeResults writes the tables, and the same results as JSON.
func writeResults(dir string, all results, notes []string) error {
	if err := replaceFile(filepath.Join(dir, reportFile), []byte(formatReport(all, notes))); err != nil {
		return err
	}
	encoded, err := json.MarshalIndent(all, "", " ")
	if err != nil {
		return err
	}
	return replaceFile(filepath.Join(dir, "results.json"), encoded)
}

// replaceFile leaves the previous contents if the program is killed.
func replaceFile(path string, contents []byte) error {
	if err := os.WriteFile(path+".new", contents, 0o644); err != nil { //nolint:gosec // the results are not secret
		return err
	}
	return os.Rename(path+".new", path)
}
