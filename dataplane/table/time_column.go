package table

import (
	"iter"
	"strings"
	"time"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// TimeParser applies the import rules to the times, response times and order numbers of rows that do not come from a
// file. It is not safe for concurrent use.
type TimeParser struct{ m *Mapper }

// NewTimeParser returns a parser for the rows of one table. Times without an offset are in zone. times yields the whole
// time column, which is needed to interpret values such as 01/02/2024. It may be iterated several times.
func NewTimeParser(times iter.Seq[string], zone *time.Location) TimeParser {
	const column = "time"
	m := NewMapper(settings.Columns{Time: column}, nil, Bounds{})
	m.zone = zone
	scan := func(name string, visit func(string) bool) error {
		if name == column {
			times(visit)
		}
		return nil
	}
	m.beginColumns(scan, false)
	return TimeParser{m}
}

// Time returns a time in Unix microseconds. If value.IsPlausibleDate is false for the result, the number is an ordinal and not a
// date.
func (p TimeParser) Time(text string) (int64, *schema.Fault) { return p.m.parseTime(cellValue(text)) }

// Elapsed returns a response time in milliseconds, or 0 if it is missing or implausible.
func (p TimeParser) Elapsed(text string) (int64, *schema.Fault) {
	return p.m.elapsedOf(cellValue(text))
}

// Order returns the number that orders answers with the same time, or 0 if it is missing.
func (p TimeParser) Order(text string) (int64, *schema.Fault) {
	order, ok := parseOrder(cellValue(text))
	if !ok {
		return 0, p.m.fault(schema.FieldOrder, "the value is not a whole number")
	}
	return order, nil
}

// cellValue trims a cell, and returns an empty string for a marker of a missing value.
func cellValue(text string) string {
	text = strings.TrimSpace(text)
	if value.Missing(text) {
		return ""
	}
	return text
}
