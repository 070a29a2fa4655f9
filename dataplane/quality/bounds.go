package quality

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Bounds is the time range of a run, in microseconds. The run uses the events with From ≤ time < To. A limit of 0 means
// no limit on that side.
type Bounds struct {
	From, To int64

	checked, dated int64 // number of events passed to Outside, and how many of them have a plausible date
}

// Outside reports whether an event is out of bounds. It also counts the event for Check.
func (b *Bounds) Outside(e *dataplane.Event) bool {
	b.checked++
	if value.IsPlausibleDate(e.Time) {
		b.dated++
	}
	return (b.To != 0 && e.Time >= b.To) || (b.From != 0 && e.Time < b.From)
}

// Check returns an error if fewer than half of the events have a real date, because their times then cannot be compared
// with the bounds. It tolerates a few corrupt times, which the gates check.
func (b *Bounds) Check() error {
	if (b.From == 0 && b.To == 0) || 2*b.dated >= b.checked {
		return nil
	}
	return fmt.Errorf("%s of %s times lie outside of 1990 to 2100: they give an order and no time, or have another unit than data.columns.time_unit says. "+
		"They can't be compared with source.from, source.to or the time of a backfill", groupDigits(b.checked-b.dated), groupDigits(b.checked))
}
