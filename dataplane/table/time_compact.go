package table

import (
	"strconv"
	"strings"
	"time"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// The layouts of compact dates, and the length of one with milliseconds.
const (
	compactDay               = "20060102"
	compactMinute            = "200601021504"
	compactSecond            = "20060102150405"
	compactMillisecondLength = len(compactSecond) + 3
)

func hasCompactLength(text string) bool {
	switch len(text) {
	case len(compactDay), len(compactMinute), len(compactSecond), compactMillisecondLength:
		return true
	}
	return false
}

// compactDate parses a date such as 20240331, or a date and time such as 20240331130500, into wall-clock microseconds.
// From schema.ColumnRules on, the time may end with minutes or milliseconds, and the number may be written as a float,
// such as 20240331.0 or 2.0240331E7.
func (m *Mapper) compactDate(text string) (wall int64, ok bool) {
	if !m.Rules.Before(schema.ColumnRules) {
		text = compactDigits(text)
	} else if len(text) != len(compactDay) && len(text) != len(compactSecond) {
		return 0, false
	}
	if !hasCompactLength(text) || !literal.AreDigits(text) {
		return 0, false
	}
	layout := compactSecond[:min(len(text), len(compactSecond))]
	if len(text) == compactMillisecondLength {
		text = text[:len(layout)] + "." + text[len(layout):] // time.Parse accepts a fraction after the seconds
	}
	t, err := time.Parse(layout, text)
	return t.UnixMicro(), err == nil && value.IsPlausibleDate(t.UnixMicro())
}

// compactDigits rewrites a float as the digits of a compact date. A fraction of a second becomes milliseconds.
func compactDigits(text string) string {
	const places, scale = 3, 1000
	if !strings.ContainsAny(text, ".eE") {
		return text
	}
	scaled, ok := literal.ParseDecimal(text, places)
	if !ok {
		return text
	}
	if scaled%scale == 0 {
		return strconv.FormatInt(scaled/scale, 10)
	}
	if digits := strconv.FormatInt(scaled, 10); len(digits) == compactMillisecondLength {
		return digits
	}
	return text
}

// The texts of faults for a number that does not have the format of its column.
const (
	notCompactText = "the value is no date such as 20240331, as the others are"
	amongDatesText = "a number that is no date, among dates"
)

// parseOtherNumber interprets a number that is neither a plausible Unix time nor a serial date. It is a compact date, an
// ordinal number that only orders the events, or a fault. at is the number as the caller has converted it, and fits is
// false if that overflowed.
func (m *Mapper) parseOtherNumber(text string, at int64, fits bool) (int64, *schema.Fault) {
	if m.c.TimeUnit != "" && fits {
		return m.checkOrdinal(text, at)
	}
	s := m.sampleTimes()
	isCompactColumn := m.CompactDates || s.isCompact()
	// A date with a time of day is too large for an ordinal number, so it needs no evidence from its column.
	if isCompactColumn || (!fits && s.compact >= s.dates) {
		if wall, ok := m.compactDate(text); ok {
			return m.inZone(wall), nil
		}
	}
	switch {
	case isCompactColumn:
		return 0, m.nonDateFault(text, notCompactText)
	case s.hasEarlyDate:
		return 0, m.nonDateFault(text, amongDatesText)
	case s.hasSerial && m.hasSerialDates():
		return 0, m.nonDateFault(text, "the value is not a spreadsheet date such as 45382.5, as the others are")
	case !fits && len(text) == len(compactSecond) && s.epochs > s.size()/2:
		return 0, nil // like any implausible number among Unix times, it is left out later as a clock error
	case !fits && len(text) == len(compactSecond):
		return 0, m.fault(schema.FieldTime, "the number is too large for a time, and is not a date such as 20240331130500")
	case !fits:
		return 0, m.implausibleTimeFault(text, fits)
	}
	if m.bounds == (Bounds{}) {
		m.ordered = true
	}
	return m.checkOrdinal(text, at)
}

// nonDateFault returns the fault of a number that is not a date, in a column of dates.
func (m *Mapper) nonDateFault(number, reason string) *schema.Fault {
	fault := m.fault(schema.FieldTime, "%s", reason)
	fault.IsPlaceholder = isPlaceholderTime(number)
	return fault
}

// checkOrdinal returns the ordinal number at, or a fault if the job has time bounds.
func (m *Mapper) checkOrdinal(text string, at int64) (int64, *schema.Fault) {
	if m.bounds != (Bounds{}) {
		return 0, m.implausibleTimeFault(text, true)
	}
	return at, nil
}

// otherNumberByEarlierRules is parseOtherNumber for the rules before schema.ColumnRules. Compact dates are in UTC, and are
// recognised only if all sampled times are valid. Otherwise a compact date with a time of day gives the time 0.
func (m *Mapper) otherNumberByEarlierRules(text string, at int64, fits bool) (int64, *schema.Fault) {
	mayBeOrdinal := fits && m.bounds == Bounds{}
	mayBeCompact := !fits && len(text) == len(compactSecond)
	if !mayBeOrdinal && !mayBeCompact {
		return 0, m.implausibleTimeFault(text, fits)
	}
	if m.c.TimeUnit != "" || m.Rules.Before(schema.FormRules) {
		return at, nil
	}
	s := m.sampleTimes()
	if s.dates > 0 {
		return 0, m.fault(schema.FieldTime, amongDatesText)
	}
	if s.isUnreadable || s.compact == 0 || s.compact < s.size() {
		m.ordered = true
		return at, nil
	}
	at, ok := m.compactDate(text)
	if !ok {
		return 0, m.fault(schema.FieldTime, notCompactText)
	}
	return at, nil
}
