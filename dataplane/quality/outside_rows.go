package quality

import (
	"slices"

	"cohort/dataplane/lake"
)

// An extraction reads all rows if the job's time range moves with the run. The gates completeness and nulls count all these rows,
// because a holiday's few rows may be unusable by chance. If a gate then fails, the rows within the range decide.

// Outside counts what an extraction has outside a run's time range.
type Outside struct {
	Events   int64
	Unusable int64 // see Bounds.CountUnusableOutside
}

// CountUnusableOutside returns the number of an extraction's invalid rows and rows without a skill on days that are out of bounds.
func (b Bounds) CountUnusableOutside(e *lake.Extraction) (rows int64) {
	for day, n := range e.UnusableByDay {
		if b.excludesDay(day) {
			rows += n
		}
	}
	return rows
}

// excludesDay reports whether a whole day is out of bounds. n counts the days since 1970, and is 0 for an unknown day.
func (b Bounds) excludesDay(n int64) bool {
	isBefore := b.From != 0 && (n+1)*day <= b.From
	isAfter := b.To != 0 && n*day >= b.To
	return n != 0 && (isBefore || isAfter)
}

// leaveOutOutsideRows reduces the row counts to the run's time range. It assumes that rows have equally many skills on both sides.
func (c *Check) leaveOutOutsideRows() {
	outside := c.in.Outside
	counts := &c.in.Counts
	rejected := c.rejects.n - c.inRange.n
	counts.Kept -= counts.Kept * outside.Events / max(outside.Events+c.seen, 1)
	counts.Rejected -= rejected
	counts.Dropped = slices.Clone(counts.Dropped)
	for k, d := range counts.Dropped {
		if d.Reason == c.in.unskilledReason() {
			counts.Dropped[k].Rows = max(d.Rows-(outside.Unusable-rejected), 0)
		}
	}
	c.rejects = c.inRange
}
