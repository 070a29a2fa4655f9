package timeparse

import (
	"fmt"
	"strings"
	"time"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
)

// JoinTime joins the values of a time expression such as "date + time" into one timestamp. The parts are a date, or a
// year, month and day, followed by a time of day. If the last part is already a complete timestamp, it is returned
// alone. Parts of any other form are joined with spaces.
func JoinTime(parts []string) string {
	if startsWithYearMonthDay(parts) {
		date := fmt.Sprintf("%s-%02s-%02s", parts[0], parts[1], parts[2])
		parts = append([]string{date}, parts[3:]...)
	}
	if len(parts) == 2 {
		date := isoDate(parts[0])
		switch {
		case isTimeOfDay(parts[1]):
			return date + schema.TimeSeparator + parts[1]
		case hasOwnDate(parts[1], date):
			return parts[1] // when joined with a partition such as date=2026-03-16, a "time" column often holds complete timestamps
		}
	}
	return strings.Join(parts, schema.TimeSeparator)
}

// startsWithYearMonthDay reports whether the first parts are a four-digit year and two more whole numbers.
func startsWithYearMonthDay(parts []string) bool {
	if len(parts) < 3 || len(parts[0]) != len("2006") {
		return false
	}
	return literal.IsWhole(parts[0]) && literal.IsWhole(parts[1]) && literal.IsWhole(parts[2])
}

// isTimeOfDay reports whether a text begins like 9:05 or 09:05.
func isTimeOfDay(text string) bool {
	digits := strings.IndexFunc(text, literal.IsNonDigit)
	return (digits == 1 || digits == 2) && text[digits] == ':'
}

// isoDate converts 20260316 and 2026-03-16T00:00:00 to 2026-03-16. pandas writes the second form because it has no date
// type. Other text is returned unchanged.
func isoDate(text string) string {
	const n = len(time.DateOnly)
	if len(text) == len("20060102") && literal.IsWhole(text) {
		return text[:4] + "-" + text[4:6] + "-" + text[6:]
	}
	hasTimeOfDay := len(text) > n && text[4] == '-' && (text[n] == 'T' || text[n] == ' ')
	if hasTimeOfDay && strings.Trim(text[n+1:], "0:.Z") == "" { // midnight
		return text[:n]
	}
	return text
}

// hasOwnDate reports whether text is a complete timestamp, meaning that it includes a date or is a Unix time near the
// given date. Any other number may be a time since midnight in an unknown unit.
func hasOwnDate(text, date string) bool {
	if !literal.IsNumber(text) {
		_, dayFirstFault := Read(text, DayFirst, time.UTC, schema.NewestRules)
		_, monthFirstFault := Read(text, MonthFirst, time.UTC, schema.NewestRules)
		return dayFirstFault == NoFault || monthFirstFault == NoFault
	}

	const near = 7 * 24 * 60 * 60 * Micro // allow a week, because a partition's date may be the day on which its rows arrived
	midnight, fault := Read(date, UnknownOrder, time.UTC, schema.NewestRules)
	if fault != NoFault {
		return false
	}
	for _, unit := range UnixUnits {
		at, ok := Number(text, unit)
		if ok && midnight-near < at && at < midnight+near {
			return true
		}
	}
	return false
}
