package table

import (
	"strings"
	"time"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// outsideReason returns the reason for dropping a row that is out of bounds.
func (m *Mapper) outsideReason() string { return m.names[schema.FieldTime] + " is outside from and to" }

// dateUnusable reads the time of a row that is invalid or lacks a skill. If the row has a date within the bounds, dateUnusable counts
// it, and returns its day since 1970.
func (r *Reader) dateUnusable(v *schema.Values) (day int64, isOutside bool) {
	// A row that gives no event must not affect the description of the events' times.
	numeric := r.numeric
	unit, isOrdered := r.timeUnit, r.ordered
	at, fault := r.parseTime(strings.TrimSpace(v[schema.FieldTime]))
	r.numeric = numeric
	r.timeUnit, r.ordered = unit, isOrdered

	switch {
	case fault != nil:
		return 0, false
	case r.bounds.Excludes(at):
		return 0, true
	case !value.IsPlausibleDate(at):
		return 0, false
	}
	if r.Stats.UnusableByDay == nil {
		r.Stats.UnusableByDay = map[int64]int64{}
	}
	day = at / (24 * time.Hour).Microseconds()
	r.Stats.UnusableByDay[day]++
	return day, false
}
