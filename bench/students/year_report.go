package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// The rows of -year. DESIGN.md describes them.
const (
	rowShort      = "loop-20"
	rowYear       = "loop-1800"
	rowShortLean  = "lean-20"
	rowYearLean   = "lean-1800"
	rowLateChange = "late-answer-1800"
	rowLate       = "loop-after-late-1800"
	rowLongChange = "late-answer-30000"
	rowLong       = "loop-after-late-30000"
	rowFirst      = "first"
	rowNewData    = "first-after-data"
	rowNewVersion = "first-after-version"
	rowRestart    = "restart"
	rowBurst      = "burst"
)

// yearRow holds the limits of a row.
type yearRow struct {
	name      string
	base      string  // if set, the row may cost maxRequestGrowth times as much as this row
	maxChange float64 // if set, the maximum ratio to the cost with -before
}

func yearRows() []yearRow {
	return []yearRow{
		{name: rowShort, maxChange: 1.05},
		{name: rowYear, base: rowShort},
		{name: rowLate, base: rowShort},
		{name: rowLong, base: rowShort},
		{name: rowShortLean},
		{name: rowYearLean, base: rowShortLean},
		{name: rowLateChange},
		{name: rowLongChange},
		{name: rowFirst, maxChange: 0.5},
		{name: rowNewData},
		{name: rowNewVersion},
		{name: rowRestart},
		{name: rowBurst},
	}
}

// yearTable reports the results of a course.
type yearTable struct {
	course        string
	students      int
	before, after yearResults // before is empty without -before

	exceeded []string
}

// report prints the rows that were measured. It returns errLimit if -binary exceeds a limit.
func (t *yearTable) report(out io.Writer) error {
	lines := []string{
		fmt.Sprintf("\nCourse %s, %d active students. Medians (ranges) of the rounds; pairs are coordinator + worker.", t.course, t.students),
		"row\tbinary\tCPU ms\tby node\tpeak MiB\tratios and limits",
	}
	for _, r := range yearRows() {
		if rounds := t.before[r.name]; len(rounds) > 0 {
			lines = append(lines, formatRow(r.name, "before", rounds, nil))
		}
		if rounds := t.after[r.name]; len(rounds) > 0 {
			lines = append(lines, formatRow(r.name, "after", rounds, slices.Concat(t.checkCosts(r), t.checkResources(r))))
		}
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, err := fmt.Fprintln(table, strings.Join(lines, "\n"))
	if err := errors.Join(err, table.Flush()); err != nil {
		return err
	}
	if len(t.exceeded) > 0 {
		return fmt.Errorf("%w: %s", errLimit, strings.Join(slices.Compact(t.exceeded), ", "))
	}
	return nil
}

// judge returns the verdict on a limit, and remembers the row if it has failed.
func (t *yearTable) judge(row, limit string, ok bool) string {
	if ok {
		return limit + ": ok"
	}
	t.exceeded = append(t.exceeded, row)
	return limit + ": EXCEEDED"
}

// checkCosts compares a row with the other binary and with its base, by the median of the rounds' ratios.
func (t *yearTable) checkCosts(r yearRow) (notes []string) {
	compareWith := func(name string, others []sample, limit float64) {
		var ratios []float64
		for k := range min(len(others), len(t.after[r.name])) {
			ratios = append(ratios, t.after[r.name][k].cost()/others[k].cost())
		}
		if len(ratios) == 0 {
			return
		}
		note := formatSpread(ratios) + " x " + name
		if limit > 0 {
			note = t.judge(r.name, fmt.Sprintf("%s <= %g", note, limit), median(ratios) > 0 && median(ratios) <= limit)
		}
		notes = append(notes, note)
	}
	if r.name != rowBurst { // a burst may have been cut off
		compareWith("before", t.before[r.name], r.maxChange)
	}
	compareWith(r.base, t.after[r.base], maxRequestGrowth)
	return notes
}

// checkResources describes the memory limits that a row exceeds, and the burst's failures.
func (t *yearTable) checkResources(r yearRow) (notes []string) {
	limits := [2]int{coordinatorMemory(t.course), nodeMemory}
	if r.name == rowBurst {
		limits[0] = burstMemory
	}
	rounds := t.after[r.name]
	if peakMemory(rounds, 0) > float64(limits[0]) || peakMemory(rounds, 1) > float64(limits[1]) {
		notes = append(notes, t.judge(r.name, fmt.Sprintf("%d + %d MiB", limits[0], limits[1]), false))
	}
	hasFailed := func(r burstResponse) bool { return r.status/100 != 2 && r.status != http.StatusTooManyRequests }
	if slices.ContainsFunc(rounds, func(s sample) bool { return slices.ContainsFunc(s.responses, hasFailed) }) {
		notes = append(notes, t.judge(r.name, "only 2xx and 429", false))
	}
	return notes
}

func formatRow(row, side string, rounds []sample, notes []string) string {
	memory := fmt.Sprintf("%.0f + %.0f", peakMemory(rounds, 0), peakMemory(rounds, 1))
	seconds := formatSpread(valuesOf(rounds, func(s sample) float64 { return s.elapsed.Seconds() }))
	switch row {
	case rowRestart:
		memory = "-"
		notes = append(notes, fmt.Sprintf("ready after %s s, index of %d MiB", seconds, rounds[0].indexBytes>>20))
	case rowBurst:
		notes = append(notes, fmt.Sprintf("%s in %s s", formatStatuses(rounds), seconds))
	}
	nodeCost := func(node int) float64 {
		return median(valuesOf(rounds, func(s sample) float64 { return s.nodeCost(node) }))
	}
	return fmt.Sprintf("%s\t%s\t%s\t%.2f + %.2f\t%s\t%s",
		row, side, formatSpread(valuesOf(rounds, sample.cost)), nodeCost(0), nodeCost(1), memory, strings.Join(notes, "; "))
}

func formatStatuses(rounds []sample) string {
	counts := map[string]int{}
	for _, s := range rounds {
		for _, r := range s.responses {
			status := strconv.Itoa(r.status)
			if r.status/100 == 2 && !r.predicted {
				status += " without a prediction"
			}
			if r.status == 0 {
				status = "no response"
			}
			counts[status]++
		}
	}
	var parts []string
	for _, status := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d x %s", counts[status], status))
	}
	return strings.Join(parts, ", ")
}

func formatSpread(values []float64) string {
	return fmt.Sprintf("%.2f (%.2f-%.2f)", median(values), slices.Min(values), slices.Max(values))
}

// peakMemory returns a node's maximum over all rounds, in MiB.
func peakMemory(rounds []sample, node int) float64 {
	return slices.Max(valuesOf(rounds, func(s sample) float64 { return float64(s.memory[node]) / (1 << 20) }))
}

func valuesOf(rounds []sample, value func(sample) float64) (values []float64) {
	for _, s := range rounds {
		values = append(values, value(s))
	}
	return values
}
