// Courses measures how the costs of a cluster grow with its number of courses. It sends the same attempts to a cluster with
// few courses and to a cluster with many, and compares the coordinator's CPU time. It then measures an idle cluster with
// even more courses. Each cluster has one coordinator process and two worker processes, and each course serves the
// starter model. "make bench-courses" runs it.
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
	"slices"
	"syscall"
	"time"
)

// options are the command-line flags.
type options struct {
	workload
	binary    string
	few, many int // numbers of courses
	runs      int
	idle      int // number of courses of the idle cluster
	idleTime  time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.binary, "binary", "bin/cohort", "the cohort binary to measure")
	flag.IntVar(&o.few, "few", 10, "number of courses of the first cluster")
	flag.IntVar(&o.many, "many", 100, "number of courses of the second cluster")
	flag.IntVar(&o.runs, "runs", 5, "number of paired measurements; 0 skips the comparison")
	flag.IntVar(&o.students, "students", 300, "number of new students in each run; each has 30 attempts")
	flag.IntVar(&o.batch, "batch", 1, "number of attempts per request")
	flag.IntVar(&o.idle, "idle", 1000, "number of courses of the idle cluster; 0 skips it")
	flag.DurationVar(&o.idleTime, "idle-time", 30*time.Second, "how long the idle cluster settles, and how long it is then measured")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o, os.Stdout)
	stop()
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err) // there is nowhere else to report to
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, out io.Writer) (err error) {
	if o.few < 1 || o.many < o.few || o.students < o.many || o.batch < 1 {
		return errors.New("invalid flags: want 1 <= -few <= -many <= -students, and a -batch of at least 1")
	}
	if o.binary, err = filepath.Abs(o.binary); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	if o.runs > 0 {
		if err := compareCosts(ctx, o, out); err != nil {
			return err
		}
	}
	if o.idle > 0 {
		return measureIdle(ctx, o, out)
	}
	return nil
}

// compareCosts prints the coordinator's CPU time with few and with many courses. The clusters take turns, so that other load
// on the machine affects both.
func compareCosts(ctx context.Context, o options, out io.Writer) error {
	few, err := startCluster(ctx, o.binary, o.few)
	if err != nil {
		return err
	}
	defer few.close()
	many, err := startCluster(ctx, o.binary, o.many)
	if err != nil {
		return err
	}
	defer many.close()

	var withFew, withMany, ratios []float64
	for k := range o.runs {
		fewSeconds, fewErr := o.cost(ctx, few, k)
		manySeconds, manyErr := o.cost(ctx, many, k)
		if err := errors.Join(fewErr, manyErr); err != nil {
			return err
		}
		withFew = append(withFew, fewSeconds)
		withMany = append(withMany, manySeconds)
		ratios = append(ratios, manySeconds/fewSeconds)
	}
	_, err = fmt.Fprintf(out, "Coordinator CPU seconds for %d attempts, %d per request; median (range) of %d runs\n"+
		"  %d courses: %s\n  %d courses: %s\n  ratio: %s\n",
		o.students*attemptsPerStudent, o.batch, o.runs, o.few, formatMedian(withFew), o.many, formatMedian(withMany), formatMedian(ratios))
	return err
}

// formatMedian formats the median and the range of one or more values.
func formatMedian(values []float64) string {
	sorted := slices.Sorted(slices.Values(values))
	last := len(sorted) - 1
	median := (sorted[last/2] + sorted[(last+1)/2]) / 2
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median, sorted[0], sorted[last])
}
