package main

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
)

// The limits that the costs must meet.
const (
	maxRequestGrowth   = 1.5 // maximum ratio of a request's cost at the large size to its cost at the small size
	maxErasureGrowth   = 3
	maxBytesPerAttempt = 130 // disk usage of the index and the segments, without encryption
)

// errLimit means that the measurement succeeded and a cost is too high.
var errLimit = errors.New("limits exceeded")

// row is one line of the table. A limit of 0 means that there is none.
type row struct {
	name               string
	small, large       float64
	maxRatio, maxValue float64
	smallOnly          bool
}

func rowsOf(s, l costs) []row {
	const ms, mb = 1e3, 1e-6
	return []row{
		{name: "attempt, CPU ms", small: s.attempt * ms, large: l.attempt * ms, maxRatio: maxRequestGrowth},
		{name: "cold read, CPU ms", small: s.coldRead * ms, large: l.coldRead * ms, maxRatio: maxRequestGrowth},
		{name: "page of 100 students, CPU ms", small: s.page * ms, large: l.page * ms, maxRatio: maxRequestGrowth},
		{name: "first page after a restore, CPU ms", small: s.firstPage * ms, large: l.firstPage * ms},
		{name: "erasing a student, CPU s", small: s.erase, large: l.erase, maxRatio: maxErasureGrowth},
		{name: "  plus rewriting datasets, CPU s", small: s.rewrite, large: l.rewrite},
		{name: "  plus retraining, CPU s", small: s.retrain, large: l.retrain},
		{name: "index and segments, B per attempt", small: s.index + s.segments, large: l.index + l.segments, maxValue: maxBytesPerAttempt},
		{name: "  index", small: s.index, large: l.index},
		{name: "  segments", small: s.segments, large: l.segments},
		{name: "  both, encrypted", small: s.encrypted, smallOnly: true},
		{name: "blobs of a training run, B per attempt", small: s.training, large: l.training},
		{name: "index rebuild, elapsed s", small: s.rebuildElapsed, large: l.rebuildElapsed},
		{name: "index rebuild, CPU s of one coordinator", small: s.rebuild, large: l.rebuild},
		{name: "peak memory of a coordinator, MB", small: s.coordinatorMemory * mb, large: l.coordinatorMemory * mb},
		{name: "peak memory of the worker, MB", small: s.workerMemory * mb, large: l.workerMemory * mb},
	}
}

// check describes the row's limit and reports whether the row meets it. A cost that could not be measured fails.
func (r row) check() (limit string, ok bool) {
	switch {
	case r.maxRatio > 0:
		return fmt.Sprintf("ratio <= %g", r.maxRatio), min(r.small, r.large) > 0 && r.large <= r.maxRatio*r.small
	case r.maxValue > 0:
		return fmt.Sprintf("both <= %g", r.maxValue), max(r.small, r.large) <= r.maxValue
	}
	return "", true
}

// report prints the table. It returns errLimit if a row exceeds its limit.
func report(out io.Writer, o options, small, large costs) error {
	lines := []string{
		fmt.Sprintf("students\t%d\t%d\tratio\tlimit", o.small, o.large),
		fmt.Sprintf("attempts\t%d\t%d\t\t", o.small*attemptsPerStudent, o.large*attemptsPerStudent),
	}
	var exceeded []string
	for _, r := range rowsOf(small, large) {
		second := fmt.Sprintf("%.2f", r.large)
		ratio := "-"
		if r.smallOnly {
			second = "-"
		} else if r.small > 0 {
			ratio = fmt.Sprintf("%.2f", r.large/r.small)
		}
		limit, ok := r.check()
		if !ok {
			limit = limit + ": EXCEEDED"
			exceeded = append(exceeded, r.name)
		} else if limit != "" {
			limit += ": ok"
		}
		lines = append(lines, fmt.Sprintf("%s\t%.2f\t%s\t%s\t%s", r.name, r.small, second, ratio, limit))
	}
	if large.rewrite == 0 {
		lines = append(lines, "\nThis binary does not report the phases of an erasure, so erasing includes rewriting datasets.")
	}
	active := "all"
	if o.active > 0 {
		active = strconv.Itoa(o.active)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, err := fmt.Fprintf(table, "%s\n\nCoordinators: %d. Workers: 1. Students who answer in the same stretch of the log: %s.\n"+
		"CPU is the sum over all nodes, minus their idle load. The index was rebuilt while the worker trained.\n",
		strings.Join(lines, "\n"), o.coordinators, active)
	if err := errors.Join(err, table.Flush()); err != nil {
		return err
	}
	if len(exceeded) > 0 {
		return fmt.Errorf("%w: %s", errLimit, strings.Join(exceeded, "; "))
	}
	return nil
}
