package table

import (
	"cmp"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
	"cohort/dataplane/table/value"
)

// parseTime parses the time of a row into Unix microseconds. If the job has time bounds, a number must be a real date,
// because bounds cannot apply to ordinal numbers (1, 2, 3, …).
func (m *Mapper) parseTime(s string) (int64, *schema.Fault) {
	if s == "" {
		return 0, m.fault(schema.FieldTime, "%s", phrase.Empty.Format("the time"))
	}
	if m.Rules.Before(schema.FormRules) && !timeparse.IsPlainTime(s, m.c.TimeUnit) {
		return 0, m.fault(schema.FieldTime, "the value is no time: want a number, or 2006-01-02 15:04:05")
	}
	const firstColon = len("2006-01-02 15")
	if len(s) > firstColon && s[firstColon] == ':' { // the most common form of a date is not a number
		return m.parseDateTime(s)
	}

	at, ok := m.wholeTime(s)
	if !ok {
		// The fast path failed. The text is a date, or a number in another notation or unit.
		isNumberWithComma := strings.IndexByte(s, ',') >= 0 && strings.Trim(s, "0123456789,.") == ""
		if isNumberWithComma && !m.Rules.Before(schema.FormRules) {
			if number, ok := m.plainNumber(schema.FieldTime, s); ok && literal.IsNumber(number) {
				s = number
			}
		}
		if !literal.IsNumber(s) {
			return m.parseDateTime(s)
		}
		at, ok = m.parseTimeNumber(s)
		if lacksDigits(s) && !m.Rules.Before(schema.FormRules) {
			return 0, m.fault(schema.FieldTime, "a spreadsheet has shortened the number to one such as 1.7E+12, so that several are the same: save the column as text")
		}
	}

	switch {
	case ok && value.IsPlausibleDate(at):
		m.numeric.add(at)
		return at, nil
	case m.Rules.Before(schema.ColumnRules):
		return m.otherNumberByEarlierRules(s, at, ok)
	}
	return m.parseOtherNumber(s, at, ok)
}

// lacksDigits reports whether a spreadsheet has shortened a number too much for a time. With fewer than eight significant digits, a
// Unix time in seconds has a resolution worse than 100 seconds.
func lacksDigits(number string) bool {
	return len(number) < len("1.7356503E+09") && isShortened(number)
}

// implausibleTimeFault explains why a number is not accepted as a time. fits is false if the time overflows an int64.
func (m *Mapper) implausibleTimeFault(number string, fits bool) *schema.Fault {
	if unit, _ := m.detectUnit(number); unit != "" {
		configured := cmp.Or(m.c.TimeUnit, "s")
		return m.fault(schema.FieldTime, "the number is no time in %s but one in %s: set data.columns.time_unit to %[2]s", configured, unit)
	}
	if !fits {
		return m.fault(schema.FieldTime, "the number is too large for a time")
	}
	return m.fault(schema.FieldTime, "the number gives an order and no time: source.from and source.to can't be compared with it")
}

// wholeTime is the fast path for the most common case, a whole number of seconds. It returns Unix microseconds, and
// records the unit in m.timeUnit if the number is a plausible date. It returns false if s is not a whole number, if the
// job file names a unit, or if the number's magnitude suggests another unit.
func (m *Mapper) wholeTime(s string) (int64, bool) {
	v, ok := literal.WholeNumber(s)
	if !ok || m.c.TimeUnit != "" || m.Rules.Before(schema.FormRules) {
		return 0, false
	}
	if v >= clockFrom && v < clockTo {
		m.timeUnit = "s"
	}
	mayBeFinerUnit := v >= 1000*clockFrom
	mayBeSerialDate := v >= serialFrom && v < serialTo
	return v * timeparse.Micro, !mayBeFinerUnit && !mayBeSerialDate
}

// clockFrom and clockTo are the range of plausible dates that value.IsPlausibleDate accepts, in Unix seconds.
const clockFrom, clockTo = 631_152_000, 4_102_444_800

// parseTimeNumber converts a numeric time to Unix microseconds. It uses the unit from the job file if there is one.
// Otherwise it tries the units of detectUnit, then spreadsheet serial dates, and finally assumes seconds. It returns
// false if the number is invalid or overflows.
func (m *Mapper) parseTimeNumber(s string) (int64, bool) {
	if m.c.TimeUnit != "" || m.Rules.Before(schema.FormRules) {
		return m.timeIn(s, m.configuredUnit())
	}
	if unit, at := m.detectUnit(s); unit != "" {
		m.timeUnit = unit
		return at, true
	}
	if at, ok := m.serialTime(s); ok {
		m.timeUnit = "days of a spreadsheet"
		return at, true
	}
	return timeparse.Number(s, "s")
}

// parseDateTime parses a date and time into Unix microseconds. At the first date with an ambiguous order of day and
// month, it infers the order from the whole column. The order, or the failure to find it, applies to the rest of the
// file.
func (m *Mapper) parseDateTime(s string) (int64, *schema.Fault) {
	at, fault := m.readTime(s, m.order)
	if fault == timeparse.Ambiguous {
		if m.orderFault == nil {
			m.order, m.orderFault = m.dateOrderOf(schema.FieldTime)
		}
		if m.orderFault != nil {
			return 0, m.orderFault
		}
		at, fault = m.readTime(s, m.order)
	}
	switch fault {
	case timeparse.NoFault:
		return at, nil
	case timeparse.UnknownZone:
		return 0, m.fault(schema.FieldTime, "the time ends in the name of a zone: write an offset such as +01:00, or no zone and set data.columns.time_zone")
	case timeparse.AmbiguousZone:
		_, name := timeparse.CutZoneName(s) // the name is a known zone abbreviation, not personal data, so the message may quote it
		return 0, m.formatFault(schema.FieldTime, "the zone name "+name+" has several meanings: set data.columns.time_zone to a zone that uses it, "+
			"such as America/Chicago for CST, Europe/London for BST or Asia/Kolkata for IST")
	case timeparse.UnknownMonth:
		return 0, m.formatFault(schema.FieldTime, "the name of the month is not known: write it in English or as a number, such as 2006-01-02")
	case timeparse.NotDateTime, timeparse.Ambiguous:
	}
	// If the date is valid without a fixed order, then it contradicts the order of the column.
	if m.order != timeparse.UnknownOrder {
		if _, fault := m.readTime(s, timeparse.UnknownOrder); fault == timeparse.NoFault {
			return 0, m.fault(schema.FieldTime, "day and month are in another order than in the rest of the column: set data.columns.time_format to dmy or mdy")
		}
	}
	return 0, m.fault(schema.FieldTime, "the value is no time: want a date such as 2006-01-02 15:04:05, or a number")
}

// dateOrderOf infers the order of day and month from a field's whole column, or returns a fault that explains why it cannot.
// If all dates of the column are ambiguous, the other files of the input decide.
func (m *Mapper) dateOrderOf(f schema.Field) (timeparse.DateOrder, *schema.Fault) {
	const advice = "set data.columns.time_format to dmy or mdy"
	facts := m.factsOf(f)
	order := timeparse.UnknownOrder
	isMixed := false
	if facts != nil {
		order, isMixed = facts.order()
	}
	if order == timeparse.UnknownOrder && f == schema.FieldUpdated {
		order = m.ownTimeOrder()
	}
	if order == timeparse.UnknownOrder && facts != nil && !isMixed {
		order = m.borrowOrder()
	}
	switch {
	case order != timeparse.UnknownOrder:
		return order, nil
	case facts == nil:
		return order, m.formatFault(f, "either number of the date may be the month: "+advice)
	case isMixed:
		return order, m.formatFault(f, "some dates have the day first and some the month: make them one form, such as 2006-01-02")
	}
	return order, m.formatFault(f, "in all dates of the column either number may be the month: "+advice)
}

// ownTimeOrder returns the order that the time column of the current file shows, or UnknownOrder.
func (m *Mapper) ownTimeOrder() (order timeparse.DateOrder) {
	if facts := m.factsOf(schema.FieldTime); facts != nil {
		order, _ = facts.order()
	}
	return order
}
