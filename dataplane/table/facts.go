package table

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
	"cohort/dataplane/table/value"
)

// Some values are ambiguous on their own, such as 01/02/2024, 1,234 or 45657.5. When the mapper finds such a value, it
// rereads the column to determine the format.

// columnFacts records the evidence about the date and number formats of a column.
type columnFacts struct {
	notDayFirst, notMonthFirst bool       // some date is invalid when read day-first, or when read month-first
	commaDecimal, dotDecimal   bool       // some number has a decimal comma, or a decimal point
	first, last                numberSpan // ranges of the first and of the third number in dates such as 24/03/31
}

// factsOf returns the facts about a field's column, or nil if the column cannot be reread. The first call for a field
// scans the column and caches the result. A failed scan disables all further scans of the current file.
func (m *Mapper) factsOf(f schema.Field) *columnFacts {
	if m.columnScan == nil || m.facts[f] != nil {
		return m.facts[f]
	}
	facts := &columnFacts{}
	add := func(text string) bool {
		facts.add(m.withoutZoneName(strings.TrimSpace(text)), m.Rules)
		return true
	}
	if err := m.columnScan(m.names[f], add); err != nil {
		m.columnScan = nil
		return nil
	}
	m.facts[f] = facts
	return facts
}

// formatFault returns the fault for a value whose format cannot be determined. Other values in the column may be
// readable, so rejecting only these rows would bias the data. For a file, which the user can correct, the fault
// therefore stops the read. For a Kafka topic or a database table, it only rejects the row.
func (m *Mapper) formatFault(f schema.Field, text string) *schema.Fault {
	fault := m.fault(f, "%s", text)
	fault.Stops = m.inFile && !m.Rules.Before(schema.TimeRules)
	return fault
}

// numberSpan is the minimum and maximum of a set of numbers.
type numberSpan struct {
	low, high int
	hasValue  bool
}

func (s *numberSpan) add(n int) {
	if !s.hasValue {
		s.low = n
		s.high = n
		s.hasValue = true
	}
	s.low, s.high = min(s.low, n), max(s.high, n)
}

// shortDate matches dates whose year has two digits.
var shortDate = regexp.MustCompile(`^(\d{1,2})[-/](\d{1,2})[-/](\d{2})(\D|$)`)

// addShortDate records a date in which either the first or the last number may be the year.
func (c *columnFacts) addShortDate(text string) {
	parts := shortDate.FindStringSubmatch(text)
	if parts == nil {
		return
	}
	first, _ := strconv.Atoi(parts[1]) //nolint:errcheck // two digits
	last, _ := strconv.Atoi(parts[3])  //nolint:errcheck // two digits
	c.first.add(first)
	c.last.add(last)
}

// isYearFirst reports whether dates such as 24/03/31 begin with the year. It assumes that years vary less than days.
func (c *columnFacts) isYearFirst() bool {
	firstSpread := c.first.high - c.first.low
	lastSpread := c.last.high - c.last.low
	lastMayBeDay := c.last.low > 0 && c.last.high <= 31
	return firstSpread < lastSpread && lastMayBeDay
}

// add records what one value shows about the date or number format of its column. A date shows which orders of day and
// month are impossible. A number may show the decimal mark.
func (c *columnFacts) add(text string, rules schema.Rules) {
	c.addShortDate(text)
	_, dayFault := timeparse.Read(text, timeparse.DayFirst, time.UTC, rules)
	_, monthFault := timeparse.Read(text, timeparse.MonthFirst, time.UTC, rules)
	fitsDayFirst := dayFault == timeparse.NoFault
	fitsMonthFirst := monthFault == timeparse.NoFault
	if fitsDayFirst || fitsMonthFirst {
		c.notDayFirst = c.notDayFirst || !fitsDayFirst
		c.notMonthFirst = c.notMonthFirst || !fitsMonthFirst
		return
	}

	mark, sure := decimalMark(text)
	switch {
	case sure && mark == ',':
		c.commaDecimal = true
	case sure && mark == '.':
		c.dotDecimal = true
	}
}

// digitsPerGroup is the number of digits between thousands separators.
const digitsPerGroup = 3

// decimalMark returns the last comma or dot in a number, or 0 if there is none. sure is true if the mark must be the
// decimal separator. In 1,234 it could also be a thousands separator.
func decimalMark(text string) (mark byte, sure bool) {
	at := strings.LastIndexAny(text, ",.")
	if at < 0 || strings.Trim(text, "0123456789,.-") != "" {
		return 0, false
	}
	mark = text[at]
	before, after := text[:at], text[at+1:]
	if strings.IndexByte(before, mark) >= 0 {
		return mark, false // a repeated mark separates thousands
	}
	// A thousands separator cannot follow a different mark (1.234,567) or a leading zero (0,123). It is always followed
	// by exactly three digits.
	followsOtherMark := strings.ContainsAny(before, ",.")
	return mark, followsOtherMark || len(after) != digitsPerGroup || strings.HasPrefix(text, "0")
}

// plainNumber rewrites a number of field f so that it has a decimal point and no thousands separators. If the mark is
// ambiguous, as in 1,234, the other values of the column decide. Without such evidence, the mark counts as a decimal
// mark, except that a comma in a file without semicolons gives ok == false.
func (m *Mapper) plainNumber(f schema.Field, text string) (number string, ok bool) {
	mark, sure := decimalMark(text)
	// A final dot is a decimal point, except that it may separate thousands in a file with semicolons.
	if mark == 0 || (mark == '.' && (sure || !m.semicolons)) {
		return strings.ReplaceAll(text, ",", ""), true
	}
	decimal := mark
	if !sure {
		facts := m.factsOf(f)
		switch {
		case strings.Count(text, string(rune(mark))) > 1:
			decimal = 0 // the mark separates thousands
		case facts != nil && facts.commaDecimal && !facts.dotDecimal:
			decimal = ','
		case facts != nil && facts.dotDecimal && !facts.commaDecimal:
			decimal = '.'
		case mark == ',' && !m.semicolons:
			return "", false
		}
	}
	return withDecimalPoint(text, decimal), true
}

// withDecimalPoint replaces the decimal mark of a number with a dot, and removes all other commas and dots. If decimal
// is 0, the number has no decimal mark.
func withDecimalPoint(number string, decimal byte) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == rune(decimal):
			return '.'
		case r == ',' || r == '.':
			return -1
		}
		return r
	}, number)
}

// Spreadsheets store a date and time as a serial date, which is a fractional number of days.
const (
	serialEpoch = -25569 // serial day 0, in days since the Unix epoch
	serialFrom  = 32874  // serial date of 1990-01-01, the earliest that is accepted
	serialTo    = 73051  // serial date of 2100-01-01, the exclusive upper limit
)

// serialTime converts a serial date to Unix microseconds, rounded to a millisecond. It returns false if text is not a
// serial date, or if the time column as a whole does not hold serial dates.
func (m *Mapper) serialTime(text string) (int64, bool) {
	days, ok := serialDate(text)
	if !ok || !m.hasSerialDates() {
		return 0, false
	}
	const secondsPerDay = 24 * 60 * 60
	milliseconds := int64(math.Round((days + serialEpoch) * secondsPerDay * 1000))
	return milliseconds * 1000, true
}

// serialDate parses a number of days, and reports whether it is in the accepted range of serial dates.
func serialDate(text string) (float64, bool) {
	v, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return v, err == nil && v >= serialFrom && v < serialTo
}

// hasSerialDates reports whether all times in the file are serial dates, and at least one has a time of day.
func (m *Mapper) hasSerialDates() bool {
	if m.serials != nil {
		return *m.serials
	}
	if m.columnScan == nil {
		return false
	}

	allSerial := true
	hasTimeOfDay := false
	err := m.columnScan(m.names[schema.FieldTime], func(text string) bool {
		text = strings.TrimSpace(text)
		if value.Missing(text) {
			return true
		}
		days, ok := serialDate(text)
		allSerial = ok
		hasTimeOfDay = hasTimeOfDay || days != math.Trunc(days)
		return allSerial
	})
	found := err == nil && allSerial && hasTimeOfDay
	m.serials = &found
	return found
}

// timeSample summarises the first times in a file. It is used to interpret numbers outside the range of plausible Unix
// times.
type timeSample struct {
	dates   bool // some times are dates
	compact bool // all times are compact dates such as 20240331
}

// sampleTimes examines the first times in the file and caches the result.
func (m *Mapper) sampleTimes() *timeSample {
	const maxSamples = 1000
	if m.sample != nil {
		return m.sample
	}
	s := &timeSample{compact: true}
	seen := 0
	if m.columnScan != nil {
		err := m.columnScan(m.names[schema.FieldTime], func(text string) bool {
			text = strings.TrimSpace(text)
			if value.Missing(text) {
				return true
			}
			_, fault := timeparse.Read(m.withoutZoneName(text), timeparse.DayFirst, time.UTC, m.Rules)
			_, compact := compactDate(text)
			s.dates = s.dates || fault == timeparse.NoFault
			s.compact = s.compact && compact
			seen++
			return seen < maxSamples && !s.dates
		})
		s.compact = s.compact && err == nil
	}
	s.compact = s.compact && seen > 0
	m.sample = s
	return s
}

// compactDate parses a date such as 20240331, or a date and time such as 20240331130500.
func compactDate(text string) (int64, bool) {
	const dateOnly, dateTime = "20060102", "20060102150405"
	if len(text) != len(dateOnly) && len(text) != len(dateTime) {
		return 0, false
	}
	layout := dateTime[:len(text)]
	t, err := time.Parse(layout, text)
	return t.UnixMicro(), err == nil && value.IsPlausibleDate(t.UnixMicro())
}

// ordinalOrCompactTime interprets a number that is not a plausible Unix time. at is the number as the caller has
// converted it, and is returned unchanged if the job file names a unit. Otherwise the first times of the file decide.
// If any of them is an ordinary date, the number is a fault. If all of them look like 20240331, it is read as such a
// date. In all other cases, it is an ordinal number that only orders the events.
func (m *Mapper) ordinalOrCompactTime(text string, at int64) (int64, *schema.Fault) {
	if m.c.TimeUnit != "" || m.Rules.Before(schema.FormRules) {
		return at, nil
	}
	s := m.sampleTimes()
	if s.dates {
		return 0, m.fault(schema.FieldTime, "a number that is no date, among dates")
	}
	if s.compact {
		at, ok := compactDate(text)
		if !ok {
			return 0, m.fault(schema.FieldTime, "the value is no date such as 20240331, as the others are")
		}
		return at, nil
	}
	m.ordered = true
	return at, nil
}
