package quality

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Bounds is the time range of a run, in microseconds. The run uses the events with From ≤ time < To. A limit of 0 means
// no limit on that side.
type Bounds struct{ From, To int64 }

// Outside reports whether an event is out of bounds.
func (b Bounds) Outside(e *dataplane.Event) bool {
	return (b.To != 0 && e.Time >= b.To) || (b.From != 0 && e.Time < b.From)
}

// CountDated returns how many of the events have a plausible date, for Bounds.Check.
func CountDated(events []dataplane.Event) (dated int64) {
	for k := range events {
		dated += oneIf(value.IsPlausibleDate(events[k].Time))
	}
	return dated
}

// Check returns an error if fewer than half of a dataset's events have a real date, because their times then cannot be compared
// with the bounds. It tolerates a few corrupt times, which the gates check.
func (b Bounds) Check(events, dated int64) error {
	if b == (Bounds{}) || 2*dated >= events {
		return nil
	}
	return fmt.Errorf("%s of %s times lie outside of 1990 to 2100: they give an order and no time, or have another unit than data.columns.time_unit says. "+
		"They can't be compared with source.from, source.to or the time of a backfill", groupDigits(events-dated), groupDigits(events))
}
