package table

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"cohort/dataplane/table/value"
)

// micro is the number of microseconds in a second.
const micro = 1_000_000

// parseNumber parses a decimal number in the given unit, and returns microseconds. What is smaller is
// dropped.
func parseNumber(s, unit string) (int64, bool) {
	switch unit {
	case "us":
		return parseDecimal(s, 0)
	case "ns":
		v, ok := parseDecimal(s, 0)
		return v / 1000, ok
	case "100ns":
		v, ok := parseDecimal(s, 0)
		return v / 10, ok
	case "ms":
		return parseDecimal(s, 3)
	}
	return parseDecimal(s, 6)
}

// parseWhole parses a whole number. It may have decimals if they are all zeros.
func parseWhole(s string) (int64, bool) {
	if v, ok := wholeNumber(s); ok {
		return v, true
	}
	whole, part, _ := strings.Cut(s, ".")
	v, err := strconv.ParseInt(whole, 10, 64)
	return v, err == nil && strings.Trim(part, "0") == ""
}

// parseDecimal parses a decimal number and returns it times 10^places. Further decimals are dropped.
func parseDecimal(s string, places int) (int64, bool) {
	if kindsOf(s)&floatByte != 0 && strings.ContainsAny(s, "eE") {
		return parseExponent(s, places)
	}
	whole, part, _ := strings.Cut(s, ".")
	digits := strings.TrimPrefix(whole, "-")
	if digits == "" || digits[0] == '+' || !areDigits(part) {
		return 0, false
	}
	v, ok := parseWhole(digits)
	if !ok {
		return 0, false
	}
	for k := range places {
		if v > math.MaxInt64/10-1 {
			return 0, false
		}
		if v *= 10; k < len(part) {
			v += int64(part[k] - '0')
		}
	}
	if whole != digits {
		v = -v
	}
	return v, true
}

func areDigits(s string) bool { return kindsOf(s).within(digitByte) }

// parseExponent parses a number such as 1.7356503e9, which spreadsheets and data frames write.
func parseExponent(s string, places int) (int64, bool) {
	v, err := strconv.ParseFloat(s, 64)
	if v = math.Round(v * math.Pow10(places)); err != nil || math.Abs(v) >= math.MaxInt64 {
		return 0, false
	}
	return int64(v), true
}

// timeOf parses the time of a row, in microseconds. If the job has time bounds, a number must be a
// real date: bounds mean nothing for numbers that only give an order (1, 2, 3, …).
func (m *Mapper) timeOf(s string) (int64, *Fault) {
	if s == "" {
		return 0, m.fault(FieldTime, "the time is empty")
	}
	if m.Plain && !isPlainTime(s, m.c.TimeUnit) {
		return 0, m.fault(FieldTime, "the value is no time: want a number, or 2006-01-02 15:04:05")
	}
	at, ok := m.wholeTime(s)
	if !ok {
		if !m.Plain && strings.IndexByte(s, ',') >= 0 && strings.Trim(s, "0123456789,.") == "" {
			if number, ok := m.plainNumber(FieldTime, s); ok && isNumber(number) {
				s = number
			}
		}
		if !isNumber(s) {
			return m.momentOf(s)
		}
		at, ok = m.parseTimeNumber(s)
		if !m.Plain && len(s) < len("1.7356503E+09") && isShortened(s) {
			return 0, m.fault(FieldTime, "a spreadsheet has shortened the number to one such as 1.7E+12, so that several are the same: save the column as text")
		}
	}
	switch {
	case ok && value.Clock(at):
		m.numeric.add(at)
		return at, nil
	case ok && m.bounds == Bounds{}, !ok && len(s) == len("20060102150405"):
		return m.orderOf(s, at)
	}
	if unit, _ := m.detectUnit(s); unit != "" {
		return 0, m.fault(FieldTime, "the number is no time in %s but one in %s: set data.columns.time_unit to %[2]s", cmp.Or(m.c.TimeUnit, "s"), unit)
	}
	if !ok {
		return 0, m.fault(FieldTime, "the number is too large for a time")
	}
	return 0, m.fault(FieldTime, "the number gives an order and no time: source.from and source.to can't be compared with it")
}

// wholeTime parses a time that is a whole number, which most are. Its unit follows from its size, unless the
// job file names one.
func (m *Mapper) wholeTime(s string) (int64, bool) {
	v, ok := wholeNumber(s)
	if !ok || m.c.TimeUnit != "" || m.Plain {
		return 0, false
	}
	if v >= clockFrom && v < clockTo {
		m.timeUnit = "s"
	}
	return v * micro, v < 1000*clockFrom && (v < serialFrom || v >= serialTo)
}

// clockFrom and clockTo are the bounds of value.Clock in seconds.
const clockFrom, clockTo = 631_152_000, 4_102_444_800

// parseTimeNumber parses a time that is a number.
func (m *Mapper) parseTimeNumber(s string) (int64, bool) {
	if m.c.TimeUnit != "" || m.Plain {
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
	return parseNumber(s, "s")
}

// isNumber reports whether a text is a number and no date.
func isNumber(s string) bool {
	s = strings.TrimPrefix(s, "-")
	return s != "" && s[0] >= '0' && s[0] <= '9' && kindsOf(s).within(numberBytes) && strings.Count(s, ".") <= 1 &&
		(areDigits(strings.Replace(s, ".", "", 1)) || strings.ContainsAny(s, "eE"))
}

// momentOf parses a date and time.
func (m *Mapper) momentOf(s string) (int64, *Fault) {
	at, fault := m.readTime(s, m.order)
	if fault == ambiguous {
		if m.orderFault == nil {
			m.orderFault = m.findDateOrder()
		}
		if m.orderFault != nil {
			return 0, m.orderFault
		}
		at, fault = m.readTime(s, m.order)
	}
	switch fault {
	case noFault:
		return at, nil
	case unknownZone:
		return 0, m.fault(FieldTime, "the time ends in the name of a zone: write an offset such as +01:00, or no zone and set data.columns.time_zone")
	case ambiguousZone:
		_, name := cutZoneName(s) // an abbreviation of the table, so it is not personal data
		return 0, m.formFault(FieldTime, "the zone name "+name+" has several meanings: set data.columns.time_zone to a zone that uses it, "+
			"such as America/Chicago for CST, Europe/London for BST or Asia/Kolkata for IST")
	case unknownMonth:
		return 0, m.formFault(FieldTime, "the name of the month is not known: write it in English or as a number, such as 2006-01-02")
	case notMoment, ambiguous:
	}
	if m.order != unknownOrder {
		if _, fault := m.readTime(s, unknownOrder); fault == noFault {
			return 0, m.fault(FieldTime, "day and month are in another order than in the rest of the column: set data.columns.time_format to dmy or mdy")
		}
	}
	return 0, m.fault(FieldTime, "the value is no time: want a date such as 2006-01-02 15:04:05, or a number")
}

// findDateOrder finds the order of day and month in the whole column. It sets order, or returns why
// there is none.
func (m *Mapper) findDateOrder() *Fault {
	const set = "set data.columns.time_format to dmy or mdy"
	facts := m.factsOf(FieldTime)
	switch {
	case facts != nil && facts.isYearFirst():
		m.order = yearFirst
	case facts == nil:
		return m.formFault(FieldTime, "either number of the date may be the month: "+set)
	case facts.notDayFirst && facts.notMonthFirst:
		return m.formFault(FieldTime, "some dates have the day first and some the month: make them one form, such as 2006-01-02")
	case facts.notDayFirst:
		m.order = monthFirst
	case facts.notMonthFirst:
		m.order = dayFirst
	default:
		return m.formFault(FieldTime, "in all dates of the column either number may be the month: "+set)
	}
	return nil
}
