package table

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
	"cohort/dataplane/table/value"
)

// numericTimes is the Mapper's state for times that are numbers.
type numericTimes struct {
	unit        value.TimeUnit // parsed data.columns.time_unit; Scale is empty until configuredUnit sets it
	first, last int64          // range of the numbers that were read as dates, in Unix microseconds; 0 if there were none
}

// add extends the range to include a time.
func (n *numericTimes) add(at int64) {
	if at < n.first || n.first == 0 {
		n.first = at
	}
	n.last = max(n.last, at)
}

// timeUnits returns the units to try during detection, in order. The first unit that gives a plausible date is used.
// Ordinal numbers (1, 2, 3, …) are read as seconds. Ticks are tried before nanoseconds, because any tick count up to
// the year 2100 is also a date before 1991 in nanoseconds.
func (m *Mapper) timeUnits() []string {
	if m.Rules.Before(schema.ExportRules) {
		return timeparse.UnixUnits
	}
	return timeparse.AllUnits
}

// configuredUnit returns the time unit from the job file. The default is seconds.
func (m *Mapper) configuredUnit() value.TimeUnit {
	if m.numeric.unit.Scale == "" {
		m.numeric.unit, _ = value.ParseTimeUnit(cmp.Or(m.c.TimeUnit, "s")) // the job file has been validated
	}
	return m.numeric.unit
}

// detectUnit returns the name of the first unit in which number is a plausible date, and that date. The name is empty
// if no unit fits.
func (m *Mapper) detectUnit(number string) (name string, at int64) {
	for _, name := range m.timeUnits() {
		unit, _ := value.ParseTimeUnit(name)
		if at, ok := m.timeIn(number, unit); ok && value.IsPlausibleDate(at) {
			return name, at
		}
	}
	return "", 0
}

// isEpochTime reports whether text is a number that is a plausible date in some unit.
func (m *Mapper) isEpochTime(text string) bool {
	if !literal.IsNumber(text) {
		return false
	}
	unit, _ := m.detectUnit(text)
	return unit != ""
}

// timeIn converts a number in the given unit to Unix microseconds. It returns false if the number is invalid or the
// result overflows an int64.
func (m *Mapper) timeIn(number string, unit value.TimeUnit) (int64, bool) {
	at, ok := timeparse.Number(number, unit.Scale)
	if !ok {
		return 0, false
	}
	overflows := (unit.Epoch > 0 && at > math.MaxInt64-unit.Epoch) || (unit.Epoch < 0 && at < math.MinInt64-unit.Epoch)
	if overflows {
		return 0, false
	}
	at += unit.Epoch
	if unit.Local {
		at = m.inZone(at)
	}
	return at, true
}

// inZone converts a wall-clock time in the job's zone to Unix time. Both are in microseconds.
func (m *Mapper) inZone(wall int64) int64 {
	if m.zone == time.UTC {
		return wall
	}
	t := time.UnixMicro(wall).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), m.zone).UnixMicro()
}

// EpochWarning returns a warning if the numbers that were read as Unix time all give dates before 2000, or all give
// dates more than a year after now. Otherwise, or if data.columns.time_unit names an epoch, it returns "".
func (m *Mapper) EpochWarning(now time.Time) string {
	const firstPlausibleYear = 2000
	name := cmp.Or(m.c.TimeUnit, m.timeUnit)
	unit, ok := value.ParseTimeUnit(name)
	isUnixTime := ok && unit.Scale == name // the name has no epoch
	if !isUnixTime || m.numeric.first == 0 {
		return ""
	}
	first := time.UnixMicro(m.numeric.first).UTC()
	last := time.UnixMicro(m.numeric.last).UTC()
	var advice string
	switch {
	case name == "ns" && last.Year() <= 1990: // .NET ticks look like such dates when they are read as nanoseconds
		advice = `"ticks" for .NET`
	case last.Year() < firstPlausibleYear:
		advice = fmt.Sprintf(`"%s since 2001-01-01" for Apple platforms`, name)
	case first.After(now.AddDate(1, 0, 0)):
		advice = fmt.Sprintf(`"%[1]s since 1960-01-01" for SAS and Stata, or "%[1]s since 1900-01-01" for NTP`, name)
	default:
		return ""
	}
	return fmt.Sprintf("as Unix time, the numbers in column %q are dates from %s to %s, which is implausible. If they count from another "+
		`epoch, set data.columns.time_unit, such as %s. If the dates are correct, set it to "%s since 1970-01-01"`,
		m.names[schema.FieldTime], first.Format(time.DateOnly), last.Format(time.DateOnly), advice, name)
}
