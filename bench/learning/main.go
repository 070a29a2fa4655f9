// Learning measures how many skills simulated students gain and retain when they follow cohort's next-question policy,
// compared with moving on after three correct answers in a row. "make bench-learning" runs it, and DESIGN.md describes
// the method and the columns.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"cohort/coordinator/client"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	o, err := parseOptions(flag.CommandLine, os.Args[1:])
	if err == nil {
		err = run(ctx, o, os.Stdout)
	}
	stop()
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err) // there is nowhere else to report to
		os.Exit(1)
	}
}

// run prints a table for each world.
func run(ctx context.Context, o options, out io.Writer) (err error) {
	dir, err := os.MkdirTemp("", "cohort-learning-")
	if err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cluster, err := startCluster(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }() //nolint:contextcheck // the cluster must stop even after ctx ends
	api := cluster.Client("bench")
	defer api.Close()
	for _, w := range o.worlds {
		table, err := compareArms(ctx, api, w, o)
		if err != nil {
			return fmt.Errorf("student model %s: %w", w.name, err)
		}
		if _, err := fmt.Fprintln(out, table); err != nil {
			return err
		}
	}
	return nil
}

// compareArms trains a model on a world, runs the arms, and returns their table.
func compareArms(ctx context.Context, api *client.Client, w *world, o options) (string, error) {
	trained, err := train(ctx, api, w, trainingStudents)
	if err != nil {
		return "", err
	}
	defer trained.network.Close()
	e := &experiment{world: w, trained: trained, students: o.students, horizons: o.horizonsFor(w)}
	var results []*result
	for _, a := range append([]arm{baselineArm}, o.arms...) {
		r, err := e.run(ctx, a)
		if err != nil {
			return "", err
		}
		if o.trace != "" {
			if err := e.writeTrace(o.trace, r); err != nil {
				return "", err
			}
		}
		results = append(results, r)
	}
	return e.table(results), nil
}
