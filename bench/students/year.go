package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// The courses differ in the source of their pipeline.
const (
	attemptsCourse = "attempts"
	externalCourse = "external"
	allCourses     = attemptsCourse + "," + externalCourse
)

// allGroups lists the groups of rows that -rows selects from.
const allGroups = "first,warm,lean,late,long,data,version,restart,burst"

// yearOptions are the flags of -year.
type yearOptions struct {
	enabled         bool
	students        int
	turns, loops    int
	sampling        time.Duration
	bursts          int
	courses, groups string // comma-separated
	profiles        string
}

func (o *yearOptions) declareFlags() {
	flag.BoolVar(&o.enabled, "year", false, "measure students with a year of answers")
	flag.IntVar(&o.students, "students", 3000, "with -year, the number of active students; each has 1,800 answers")
	flag.IntVar(&o.turns, "turns", 4, "with -year, the number of turns that each row of loops takes in a round")
	flag.IntVar(&o.loops, "loops", longStudents*longLoops, "with -year, the maximum number of loops in a turn")
	flag.DurationVar(&o.sampling, "sampling", 4*time.Second, "with -year, the time after which a turn starts no further loop")
	flag.IntVar(&o.bursts, "bursts", 1, "with -year, the number of rounds of the burst")
	flag.StringVar(&o.courses, "course", allCourses, "with -year, the courses to measure")
	flag.StringVar(&o.groups, "rows", allGroups, "with -year, the groups of rows to measure")
	flag.StringVar(&o.profiles, "profiles", "", "with -year, a directory for CPU and heap profiles of -binary, for each row, node and sample")
}

func (o *yearOptions) validate(rounds int) error {
	if min(rounds, o.turns, o.loops, o.bursts) < 1 || o.students < max(50, 3*rounds) {
		return errors.New("invalid flags: -pairs, -turns, -loops and -bursts must be at least 1, and -students at least 50 and three times -pairs")
	}
	return errors.Join(checkChoices("-course", o.courses, allCourses), checkChoices("-rows", o.groups, allGroups))
}

func checkChoices(name, chosen, known string) error {
	for choice := range strings.SplitSeq(chosen, ",") {
		if !slices.Contains(strings.Split(known, ","), choice) {
			return fmt.Errorf("invalid flags: %s has the unknown value %q; choose from %s", name, choice, known)
		}
	}
	return nil
}

// selects reports whether -rows has any of the groups.
func (o *yearOptions) selects(groups ...string) bool {
	return slices.ContainsFunc(strings.Split(o.groups, ","), func(g string) bool { return slices.Contains(groups, g) })
}

// runYear measures each course and prints its table. A course that fails does not stop the other course.
func runYear(ctx context.Context, o options, out io.Writer, log *slog.Logger) error {
	if err := o.year.validate(o.pairs); err != nil {
		return err
	}
	if o.coordinators != 1 {
		return errors.New("invalid flags: -year measures one coordinator; remove -coordinators")
	}
	var failures []error
	for course := range strings.SplitSeq(o.year.courses, ",") {
		if err := runCourse(ctx, o, course, out, log); err != nil {
			failures = append(failures, fmt.Errorf("course %s: %w", course, err))
		}
	}
	return errors.Join(failures...)
}

func runCourse(ctx context.Context, o options, course string, out io.Writer, log *slog.Logger) error {
	history := newYearLog(o.year.students, o.year.turns*o.year.loops, time.Now())
	table := yearTable{course: course, students: o.year.students, after: yearResults{}, before: yearResults{}}
	older := o
	older.binary = o.before
	older.year.profiles = ""
	var all sides
	for _, side := range []struct {
		name    string
		options options
		results yearResults
	}{{"before", older, table.before}, {"after", o, table.after}} {
		if side.options.binary == "" {
			continue
		}
		c, err := newYearCluster(side.options, side.name, course, history, log) //nolint:contextcheck // finding free ports does not block
		if err != nil {
			return err
		}
		defer c.stop()
		c.results = side.results
		all = append(all, c)
	}
	if course == externalCourse {
		if err := all.exportHistory(history); err != nil {
			return err
		}
	}
	err := all.runPhases(ctx, yearPhases(o))
	for _, c := range all {
		c.results.sumTurns(o.year.turns)
	}
	return errors.Join(err, table.report(out))
}

// sides are the clusters of the compared binaries. All run throughout.
type sides []*yearCluster

// exportHistory puts the log into each cluster's external source.
func (s sides) exportHistory(history *yearLog) error {
	const name = "year.csv"
	path := filepath.Join(s[0].sourceDir(), name)
	err := history.export(path, history.segments())
	for _, c := range s[1:] {
		err = errors.Join(err, os.Link(path, filepath.Join(c.sourceDir(), name)))
	}
	return err
}

func (s sides) runPhases(ctx context.Context, phases []phase) error {
	for _, p := range phases {
		if err := s.prepare(ctx, p); err != nil {
			return fmt.Errorf("%s (pass -dir to keep the nodes' logs): %w", p.name, err)
		}
		for round := range p.rounds {
			if err := s.measureRound(ctx, p.measurements, round); err != nil {
				return err
			}
		}
	}
	return nil
}

// prepare runs a phase's preparation on all clusters at once, because it is not measured.
func (s sides) prepare(ctx context.Context, p phase) error {
	if p.prepare == nil {
		return nil
	}
	began := time.Now()
	all, ctx := errgroup.WithContext(ctx)
	for _, c := range s {
		all.Go(func() error {
			if err := p.prepare(c, ctx); err != nil {
				return fmt.Errorf("%s: %w", c.Binary, err)
			}
			c.log.Info("finished a step", "step", p.name, "elapsed", time.Since(began).Round(100*time.Millisecond))
			return nil
		})
	}
	return all.Wait()
}

// measureRound lets the clusters take turns. The round determines which cluster begins.
func (s sides) measureRound(ctx context.Context, measurements []measurement, round int) error {
	for _, m := range measurements {
		for k := range s {
			c := s[(round+k)%len(s)]
			if err := m(c, ctx); err != nil {
				return fmt.Errorf("measure %s (pass -dir to keep the nodes' logs): %w", c.Binary, err)
			}
		}
	}
	return nil
}
