package quality

import (
	"fmt"
	"strings"

	"cohort/dataplane/phrase"
)

// nullCount counts the empty values of a mapped column.
type nullCount struct {
	column   string
	empty    int64
	of       int64 // number of values, including empty ones
	absent   bool  // true for an optional column in which every value is empty
	optional bool
}

// fraction returns the fraction of empty values.
func (n nullCount) fraction() float64 { return ratioOf(n.empty, n.of) }

// columns counts the empty values in the student, skill, correct and time columns, and in the item, ID and elapsed
// columns if they are mapped. The first four are counted over the kept and rejected rows, and the skill column also
// over the rows that were dropped for having no skill. The other three are counted over the kept events.
func (g *gates) columns() []nullCount {
	c := g.in.Columns
	rows := g.in.Counts.Kept + g.in.Counts.Rejected
	unskilled := g.in.countUnskilled()
	var all []nullCount
	for _, n := range []nullCount{
		{column: c.Student, of: rows},
		{column: c.Skill, empty: unskilled, of: rows + unskilled},
		{column: c.Correct.Column, of: rows},
		{column: c.Time, of: rows},
	} {
		n.empty += g.rejects.empty[n.column]
		all = append(all, n)
	}
	for k, column := range [numOptional]string{optItem: c.Item, optID: c.ID, optElapsed: c.Elapsed} {
		n := nullCount{column: column, empty: g.counts.empty[k], of: g.counts.events, optional: true}
		n.absent = n.empty == n.of
		if column != "" {
			all = append(all, n)
		}
	}
	return all
}

// nulls checks the column with the largest fraction of empty values.
func (g *gates) nulls() Gate {
	const name = "nulls"
	var worst nullCount
	var lines, absent []string
	hasValues := false
	for _, n := range g.columns() {
		if n.absent && n.optional {
			absent = append(absent, n.column)
			continue
		}
		if n.of == 0 {
			continue
		}
		if !hasValues || n.fraction() > worst.fraction() {
			worst = n
		}
		hasValues = true
		if n.empty > 0 {
			lines = append(lines, fmt.Sprintf("column %s: %s of %s empty, %s", n.column, groupDigits(n.empty), groupDigits(n.of), formatPercent(n.fraction())))
		}
	}
	if len(absent) > 0 {
		lines = append(lines, "not applicable to "+strings.Join(absent, ", ")+": no event has a value there")
	}
	if !hasValues {
		return gateNotApplicable(name, "there are no rows")
	}
	why := "no column has empty values"
	if worst.empty > 0 {
		why = fmt.Sprintf("column %s is empty in %s of %s", worst.column, groupDigits(worst.empty), plural(worst.of, "row"))
	}
	gate := gateAtMost(name, worst.fraction(), g.in.Spec.Nulls, "%s", why)
	gate.Lines = lines
	return gate
}

// countUnskilled returns the number of rows that were dropped for having no skill.
func (in *Input) countUnskilled() (rows int64) {
	for _, d := range in.Counts.Dropped {
		if d.Reason == in.unskilledReason() {
			rows += d.Rows
		}
	}
	return rows
}

func (in *Input) unskilledReason() string { return phrase.Empty.Format(in.Columns.Skill) }
