// Students measures whether the costs of the student API grow with the attempt log. It runs real
// processes at two sizes, prints one table, and exits with code 1 if a cost exceeds its limit. With -before, it
// compares the cost of requests with two binaries instead. With -year, it measures students with a year of answers.
// "make bench-students" runs it, and DESIGN.md describes the workload and the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// options are the command-line flags.
type options struct {
	binary       string
	before       string // if set, the binary with which to compare the cost of requests
	pairs        int
	small, large int // numbers of students
	active       int // number of students whose answers are interleaved in the log; 0 means all
	coordinators int
	dir          string
	timeout      time.Duration
	year         yearOptions
}

func main() {
	var o options
	flag.StringVar(&o.binary, "binary", "bin/cohort", "the cohort binary to measure")
	flag.StringVar(&o.before, "before", "", "compare the CPU time of a read, an attempt and a next question with this binary, at the small size only; with -year, compare every row")
	flag.IntVar(&o.pairs, "pairs", 5, "number of rounds for -before and -year")
	flag.IntVar(&o.small, "small", 50_000, "number of students at the small size; each has 20 attempts")
	flag.IntVar(&o.large, "large", 500_000, "number of students at the large size")
	flag.IntVar(&o.active, "active", 5_000, "number of students who answer in the same stretch of the log; 0 means all")
	flag.IntVar(&o.coordinators, "coordinators", 1, "number of coordinators")
	flag.StringVar(&o.dir, "dir", "", "empty directory in which to keep the nodes' data and logs (default: a temporary directory)")
	flag.DurationVar(&o.timeout, "timeout", time.Hour, "maximum duration of the run")
	o.year.declareFlags()
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o, os.Stdout, slog.New(slog.NewTextHandler(os.Stderr, nil)))
	stop()
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err) // there is nowhere else to report to
		os.Exit(1)
	}
}

// minStudents is the smallest workload that has enough students for a test split and for the measured requests.
const minStudents = 500

func run(ctx context.Context, o options, out io.Writer, log *slog.Logger) (err error) {
	if o.small < minStudents || o.large < o.small || o.active < 0 || o.coordinators < 1 {
		return fmt.Errorf("invalid flags: -small must be between %d and -large, -active at least 0, and -coordinators at least 1", minStudents)
	}
	if o.binary, err = filepath.Abs(o.binary); err != nil {
		return err
	}
	if o.dir == "" {
		if o.dir, err = os.MkdirTemp("", "cohort-students-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(o.dir)) }()
	}
	if o.dir, err = filepath.Abs(o.dir); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()

	if o.before != "" {
		if o.before, err = filepath.Abs(o.before); err != nil {
			return err
		}
	}
	if o.year.enabled {
		return runYear(ctx, o, out, log)
	}
	if o.before != "" {
		return compare(ctx, o, out, log)
	}
	var small, large costs
	for _, part := range []struct {
		name      string
		students  int
		encrypted bool
		measure   func(*cluster, context.Context, *costs) error
		into      *costs
	}{
		{"small", o.small, false, (*cluster).measureAll, &small},
		{"encrypted", o.small, true, (*cluster).measureEncrypted, &small},
		{"large", o.large, false, (*cluster).measureAll, &large},
	} {
		c, err := newCluster(o, part.name, newWorkload(part.students, o.active, time.Now()), part.encrypted, log) //nolint:contextcheck // finding free ports does not block
		if err != nil {
			return err
		}
		err = part.measure(c, ctx, part.into)
		c.Close()
		c.API.Close()
		if err != nil {
			return fmt.Errorf("measure the %s cluster (pass -dir to keep the nodes' logs): %w", part.name, err)
		}
	}
	return report(out, o, small, large)
}
