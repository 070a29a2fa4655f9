package table

import (
	"fmt"
	"strings"
	"time"
)

// joinTime joins the parts of a time: a date, or year, month and day, and then a time of day.
func joinTime(parts []string) string {
	if len(parts) >= 3 && len(parts[0]) == len("2006") && isWhole(parts[0]) && isWhole(parts[1]) && isWhole(parts[2]) {
		parts = append([]string{fmt.Sprintf("%s-%02s-%02s", parts[0], parts[1], parts[2])}, parts[3:]...)
	}
	if len(parts) == 2 {
		switch date := isoDate(parts[0]); {
		case isTimeOfDay(parts[1]):
			return date + timeSeparator + parts[1]
		case hasOwnDate(parts[1], date):
			return parts[1] // beside a partition such as date=2026-03-16, the column "time" often holds timestamps
		}
	}
	return strings.Join(parts, timeSeparator)
}

// isTimeOfDay reports whether a text begins like 9:05 or 09:05.
func isTimeOfDay(text string) bool {
	digits := strings.IndexFunc(text, isNoDigit)
	return (digits == 1 || digits == 2) && text[digits] == ':'
}

// isoDate returns the date in 20260316, or in 2026-03-16T00:00:00, which pandas writes because it has no type for dates.
// Other texts stay as they are.
func isoDate(text string) string {
	const n = len(time.DateOnly)
	switch {
	case len(text) == len("20060102") && isWhole(text):
		return text[:4] + "-" + text[4:6] + "-" + text[6:]
	case len(text) > n && (text[n] == 'T' || text[n] == ' ') && text[4] == '-' && strings.Trim(text[n+1:], "0:.Z") == "":
		return text[:n]
	}
	return text
}

// hasOwnDate reports whether a text is a complete time: a date, or a Unix time near the given date. Any other number may be a
// duration since midnight in an unknown unit.
func hasOwnDate(text, date string) bool {
	if !isNumber(text) {
		_, day := readMoment(text, dayFirst, time.UTC, false)
		_, month := readMoment(text, monthFirst, time.UTC, false)
		return day == noFault || month == noFault
	}
	const near = 7 * 24 * 60 * 60 * micro // a partition may have the date on which its rows arrived
	midnight, fault := readMoment(date, unknownOrder, time.UTC, false)
	for _, unit := range unixUnits {
		if at, ok := parseNumber(text, unit); ok && fault == noFault && midnight-near < at && at < midnight+near {
			return true
		}
	}
	return false
}
