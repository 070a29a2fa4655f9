package table

import (
	"context"
	"slices"
	"strconv"
	"time"

	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
	"cohort/dataplane/table/value"
)

// A sample reads further columns into the fields from firstSpare on, which decoders treat as plain text.
const (
	firstSpare  = schema.FieldID
	spareFields = int(schema.FieldSkillName - firstSpare)
)

const (
	dateRows         = 200 // rows that are examined to find columns of dates
	maxSampleColumns = 60  // columns that are examined in one file
)

// sampledColumn holds the first values of a column, and the student of each value.
type sampledColumn struct {
	name             string
	values, students []string
}

// sampleColumns returns the first values of the named columns. mapped lists the columns of the mapping.
func sampleColumns(ctx context.Context, f *decode.File, mapped [schema.NumFields]string, columns []string, limit int) (sampled []sampledColumn) {
	columns = columns[:min(len(columns), maxSampleColumns)]
	for chunk := range slices.Chunk(columns, spareFields) {
		names := [schema.NumFields]string{schema.FieldStudent: mapped[schema.FieldStudent]}
		copy(names[firstSpare:], chunk)
		rows := f.Sample(ctx, mapped, names, limit)

		// One unreadable column, such as a list of objects, invalidates whole rows. Then each column is read on its own.
		readSeparately := len(rows) == 0 && len(chunk) > 1
		for k, name := range chunk {
			if readSeparately {
				sampled = append(sampled, sampleColumns(ctx, f, mapped, []string{name}, limit)...)
				continue
			}
			sampled = append(sampled, columnOf(name, rows, firstSpare+schema.Field(k)))
		}
	}
	return sampled
}

// columnOf returns the values of a field that are not missing.
func columnOf(name string, rows []schema.Values, field schema.Field) sampledColumn {
	c := sampledColumn{name: name}
	for k := range rows {
		if !value.Missing(rows[k][field]) {
			c.values = append(c.values, rows[k][field])
			c.students = append(c.students, rows[k][schema.FieldStudent])
		}
	}
	return c
}

// hasDates reports whether most values of the column are dates. Numbers count only if the column's name suggests
// times, because an ID can have the magnitude of a Unix time.
func (c *sampledColumn) hasDates() bool {
	values := c.values[:min(len(c.values), dateRows)]
	parser := NewTimeParser(slices.Values(values), time.UTC)
	acceptNumbers := detect.SuggestsTime(c.name)
	nonDates := 0
	for _, text := range values {
		if !isDate(parser, text, acceptNumbers) {
			nonDates++
		}
		if 2*nonDates >= len(values) {
			return false
		}
	}
	return len(values) > 0
}

// isDate reports whether text is a date, even if its time zone or its order of day and month is unknown.
func isDate(parser TimeParser, text string, acceptNumbers bool) bool {
	if !acceptNumbers && literal.IsNumber(text) {
		return false
	}
	at, fault := parser.Time(text)
	if fault == nil {
		return value.IsPlausibleDate(at)
	}
	text, _ = timeparse.CutZoneName(text)
	parsesAs := func(order timeparse.DateOrder) bool {
		_, fault := timeparse.Read(text, order, time.UTC, schema.NewestRules)
		return fault == timeparse.NoFault
	}
	return parsesAs(timeparse.DayFirst) || parsesAs(timeparse.MonthFirst)
}

// isConstantPerStudent reports whether the value never varies within a student. It returns false if no student has
// several rows, because the sample then proves nothing.
func (c *sampledColumn) isConstantPerStudent() bool {
	first := map[string]string{}
	for k, student := range c.students {
		earlier, seen := first[student]
		if seen && earlier != c.values[k] {
			return false
		}
		first[student] = c.values[k]
	}
	return len(first) < len(c.students)
}

// findDateColumns returns the columns that seem to hold the dates of the answers. Columns with the usual names for a
// time come first. Any other column is omitted if its name or its constant values show that it describes the student,
// as a date of birth does.
func findDateColumns(ctx context.Context, f *decode.File, mapped [schema.NumFields]string, columns []string) (found []sampledColumn) {
	usual := detect.MatchColumns(columns, detect.FieldNames()[schema.FieldTime]...)
	candidates := slices.Clone(usual)
	for _, name := range columns {
		if !slices.Contains(usual, name) && !detect.DescribesStudent(name) {
			candidates = append(candidates, name)
		}
	}
	for _, c := range sampleColumns(ctx, f, mapped, candidates, dateRows) {
		if c.hasDates() && (slices.Contains(usual, c.name) || !c.isConstantPerStudent()) {
			found = append(found, c)
		}
	}
	return found
}

// unmappedColumns returns the columns of a header that no expression uses. If the expressions name positions, the
// header is a row of data, so the result names positions too.
func unmappedColumns(header []string, names [schema.NumFields]string) []string {
	operands := slices.DeleteFunc(schema.OperandNames(names[:]...), schema.IsVirtual)
	hasName := slices.ContainsFunc(operands, func(name string) bool { return !literal.IsWhole(name) })
	usesPositions := len(operands) > 0 && !hasName
	if usesPositions {
		header = make([]string, len(header))
		for k := range header {
			header[k] = strconv.Itoa(k + 1)
		}
	}
	mapped := detect.MatchColumns(header, append(operands, names[:]...)...)
	return slices.DeleteFunc(detect.ValueColumns(header), func(name string) bool { return slices.Contains(mapped, name) })
}

// surveyDates looks for an unmapped column of dates if the mapped times only give an order. It stores the column's name
// for Findings.UnusedDates. Call it after f has been read. Only the first such file is examined.
func (r *Reader) surveyDates(ctx context.Context, f decode.File) {
	s := &r.survey
	if !r.ordered || r.Sequences || s.searchedDates {
		return
	}
	s.searchedDates = true
	names := r.FileNames()
	found := findDateColumns(ctx, &f, names, unmappedColumns(s.headerOf(ctx, f), names))
	if r.builtIns[schema.FieldTime] == schema.ColumnRow { // this is the advice for a constant time, so do not advise the reverse
		found = slices.DeleteFunc(found, func(c sampledColumn) bool { return c.isConstant() })
	}
	if len(found) > 0 {
		s.unusedDates = found[0].name
	}
}

func (c *sampledColumn) isConstant() bool {
	return !slices.ContainsFunc(c.values, func(text string) bool { return text != c.values[0] })
}

// headerOf returns the column names of the first file, which is f.
func (s *survey) headerOf(ctx context.Context, f decode.File) []string {
	if s.header == nil {
		s.header, _ = decode.Header(ctx, f) // without a header, there is no column to suggest
	}
	return s.header
}
