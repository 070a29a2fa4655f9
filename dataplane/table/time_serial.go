package table

import (
	"math"
	"strconv"
	"strings"

	"cohort/dataplane/table/schema"
)

// Spreadsheets store a date and time as a serial date, which is a fractional number of days.
const (
	serialEpoch = -25569 // serial day 0, in days since the Unix epoch
	serialFrom  = 32874  // serial date of 1990-01-01, the earliest that is accepted
	serialTo    = 73051  // serial date of 2100-01-01, the exclusive upper limit
	daysPerYear = 365
)

// serialTime converts a serial date to Unix microseconds, rounded to a millisecond. It returns false if text is not a
// serial date, or if the time column as a whole does not hold serial dates.
func (m *Mapper) serialTime(text string) (int64, bool) {
	days, ok := serialDate(text)
	if !ok || !m.hasSerialDates() {
		return 0, false
	}
	const secondsPerDay = 24 * 60 * 60
	wall := 1000 * int64(math.Round((days+serialEpoch)*secondsPerDay*1000))
	if m.Rules.Before(schema.ColumnRules) {
		return wall, true
	}
	return m.inZone(wall), true
}

// serialDate parses a number of days, and reports whether it is in the accepted range of serial dates.
func serialDate(text string) (float64, bool) {
	v, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return v, err == nil && v >= serialFrom && v < serialTo
}

// hasSerialDates reports whether the times in the file are serial dates, of which at least one has a time of day.
// Before schema.ColumnRules, the column must have no other value.
func (m *Mapper) hasSerialDates() bool {
	if m.serials != nil {
		return *m.serials
	}
	var column serialSurvey
	isStrict := m.Rules.Before(schema.ColumnRules)
	isComplete := m.scanTimes(func(text string) bool {
		column.add(text)
		return column.isPure() || (!isStrict && column.others <= sampledTimes)
	})
	isSerial := column.isPure() || (!isStrict && column.hasOnlyOutliers())
	m.serials = new(isComplete && column.hasTimeOfDay && isSerial)
	return *m.serials
}

// serialSurvey summarises a column that may hold serial dates.
type serialSurvey struct {
	serials, placeholders, others int
	serialsByYear                 [(serialTo-serialFrom)/daysPerYear + 1]int
	hasTimeOfDay                  bool
}

func (s *serialSurvey) add(text string) {
	days, ok := serialDate(text)
	switch {
	case ok:
		s.serials++
		s.serialsByYear[(int(days)-serialFrom)/daysPerYear]++
		s.hasTimeOfDay = s.hasTimeOfDay || days != math.Trunc(days)
	case isPlaceholderTime(text):
		s.placeholders++
	default:
		s.others++
	}
}

// isPure reports whether all values are serial dates.
func (s *serialSurvey) isPure() bool { return s.placeholders+s.others == 0 }

// hasOnlyOutliers reports whether the other values are errors among serial dates. Seconds since midnight also lie mostly in
// the range of serial dates, but as dates they would span decades.
func (s *serialSurvey) hasOnlyOutliers() bool {
	if s.others == 0 { // placeholders say nothing about the format
		return true
	}
	valid := s.countBusiestDecade()
	return s.others <= sampledTimes && areOutliers(s.others+s.serials-valid, valid)
}

// countBusiestDecade returns the maximum number of serial dates in any ten years.
func (s *serialSurvey) countBusiestDecade() (busiest int) {
	const years = 11 // a decade can begin in the middle of a year
	inDecade := 0
	for year, count := range s.serialsByYear {
		inDecade += count
		if year >= years {
			inDecade -= s.serialsByYear[year-years]
		}
		busiest = max(busiest, inDecade)
	}
	return busiest
}
