package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"
)

// printResults prints an excerpt of each failure and the table of results. It returns an error that names the suites
// that failed.
func printResults(w io.Writer, results []result, wall time.Duration) error {
	var failures []string
	var cpu time.Duration
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SUITE\tRESULT\tWALL SECONDS\tCPU SECONDS")
	for _, res := range results {
		fmt.Fprintf(table, "%s\t%s\t%.0f\t%.0f\n", res.suite, res.outcome, res.wall.Seconds(), res.cpu.Seconds())
		cpu += res.cpu
		if res.excerpt != "" {
			fmt.Fprintf(w, "== from the output of %s:\n%s\n\n", res.suite, res.excerpt)
		}
		if res.outcome != passed && res.outcome != notRun {
			failures = append(failures, res.suite)
		}
	}
	fmt.Fprintf(table, "whole run\t\t%.0f\t%.0f\n", wall.Seconds(), cpu.Seconds())
	table.Flush()
	for _, res := range results {
		if res.outcome == notRun {
			fmt.Fprintf(w, "warning: the suite %s was NOT RUN: %s\n", res.suite, res.reason)
		}
	}
	if len(failures) > 0 {
		return fmt.Errorf("these suites did not pass: %s", strings.Join(failures, " "))
	}
	return nil
}
