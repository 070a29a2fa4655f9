package table

import (
	"errors"
	"strings"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
	"cohort/dataplane/table/value"
)

// sampledTimes is the number of values that decide the format of a time column.
const sampledTimes = 1000

// timeSample counts the first times of a column by format. It is used to interpret numbers outside the range of plausible
// Unix times.
type timeSample struct {
	compact      int  // dates such as 20240331 or 20240331130500
	dates        int  // dates with separators or words
	epochs       int  // plausible Unix times
	placeholders int  // see isPlaceholderTime
	others       int  // serial dates, ordinal numbers and invalid values
	hasSerial    bool // some value is in the range of serial dates
	hasEarlyDate bool // a date with separators or words is among the first sampledTimes values, including placeholders
	isUnreadable bool // the scan of the column failed
}

// add counts a time that is not missing, and reports whether the sample needs more. Placeholders do not fill the
// sample, because a sorted log has all of them at its start.
func (s *timeSample) add(m *Mapper, text string) (needsMore bool) {
	_, isCompact := m.compactDate(text)
	_, isSerial := serialDate(text)
	_, fault := timeparse.Read(m.withoutZoneName(text), timeparse.DayFirst, time.UTC, m.Rules)
	switch {
	case isCompact:
		s.compact++
	case fault == timeparse.NoFault:
		s.hasEarlyDate = s.hasEarlyDate || s.size()+s.placeholders < sampledTimes
		s.dates++
	case isPlaceholderTime(text) && !m.Rules.Before(schema.ColumnRules):
		s.placeholders++
	case m.isEpochTime(text):
		s.epochs++
	default:
		s.hasSerial = s.hasSerial || isSerial
		s.others++
	}
	return s.size() < sampledTimes
}

// size returns the number of values other than placeholders.
func (s *timeSample) size() int { return s.compact + s.dates + s.epochs + s.others }

// isCompact reports whether the column holds compact dates, apart from a few other values.
func (s *timeSample) isCompact() bool { return areOutliers(s.size()-s.compact, s.compact) }

// areOutliers reports whether the invalid values of a column are few enough to be errors. Otherwise the valid values have
// their format by coincidence, as about 4 % of the sequence numbers above 20,000,000 look like dates.
func areOutliers(invalid, valid int) bool {
	const few, validPerInvalid = 5, 10
	return valid > 0 && invalid <= max(min(valid, few), valid/validPerInvalid)
}

// isPlaceholderTime reports whether a time is one that exports write instead of a missing date, such as 0, -1, 00000000 or
// 99991231. Any number of them can occur in a column of any format.
func isPlaceholderTime(text string) bool {
	text = value.WithoutDecimals(text)
	if strings.Trim(text, "0") == "" {
		return true
	}
	if digits, isNegative := strings.CutPrefix(text, "-"); isNegative {
		return digits == "1" || strings.Trim(digits, "9") == ""
	}
	return hasCompactLength(text) && literal.AreDigits(text) && isPlaceholderDay(text[:len(compactDay)])
}

// isPlaceholderDay reports whether a compact date is a limit of some system's calendar. Most limits are the first or last
// day of a distant year, such as 17530101 in SQL Server.
func isPlaceholderDay(text string) bool {
	if text == "18991230" || text == "99999999" { // the former is day 0 of spreadsheets
		return true
	}
	day, err := time.Parse(compactDay, text)
	if err != nil || value.IsPlausibleDate(day.UnixMicro()) {
		return false
	}
	return strings.HasSuffix(text, "0101") || strings.HasSuffix(text, "1231")
}

// sampleTimes examines the first times in the file and caches the result.
func (m *Mapper) sampleTimes() *timeSample {
	if m.sample == nil {
		s := &timeSample{}
		s.isUnreadable = !m.scanTimes(func(text string) bool { return s.add(m, text) })
		m.sample = s
	}
	return m.sample
}

// scanTimes passes the file's times to visit, trimmed and without missing values. It returns false if the column cannot
// be reread. An I/O error must not change how the times are read, so it is stored in m.scanErr and ends the read.
func (m *Mapper) scanTimes(visit func(text string) bool) bool {
	name := m.names[schema.FieldTime]
	if m.columnScan == nil || schema.IsBuiltIn(name) {
		return false
	}
	hasColumnRules := !m.Rules.Before(schema.ColumnRules)
	visitCell := func(text string) bool {
		text = cellValue(text)
		return text == "" || (hasColumnRules && m.IsMissing(text)) || visit(text)
	}
	if m.Sequences && hasColumnRules {
		visitCell = visitElements(visitCell)
	}
	err := m.columnScan(name, visitCell)
	if _, isInput := errors.AsType[*dataplane.InputError](err); hasColumnRules && !isInput {
		m.scanErr = err
	}
	return err == nil
}

// HasCompactDates calls read to pass the first rows of a table or topic to another reader, and reports whether their
// times are dates such as 20240331. Such a source cannot reread a column, so the caller must set CompactDates.
func (r *Reader) HasCompactDates(read func(*Reader) error) (bool, error) {
	if r.Rules.Before(schema.ColumnRules) || r.c.TimeUnit != "" {
		return false, nil
	}
	var s timeSample
	early := r.earlyReader(r.c, nil)
	early.names = r.names
	early.Lookup = r.Lookup
	early.visit = func(v *schema.Values) error {
		text := strings.TrimSpace(v[schema.FieldTime])
		if r.IsMissing(text) || text == "" || s.add(r.Mapper, text) {
			return nil
		}
		return decode.ErrEnough
	}
	if err := read(early); err != nil && !errors.Is(err, decode.ErrEnough) {
		return false, err
	}
	return s.isCompact(), nil
}
