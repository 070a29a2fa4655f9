package decode

import (
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
)

// separatorOf returns the string that joins the operands of a field's expression: a space between a date and a time of
// day, and " / " in all other fields.
func separatorOf(f schema.Field) string {
	if f == schema.FieldTime {
		return schema.TimeSeparator
	}
	return schema.NameSeparator
}

// apply evaluates the expressions that are more than a single column, such as "a + b" or $file, for each row of a
// batch. It runs on the decoding goroutine.
func (m *mapping) apply(b *Batch) {
	for k := range m.fields {
		e := &m.fields[k]
		if e.cell >= 0 {
			continue
		}
		out := slices.Grow(b.computed[e.field][:0], b.N)[:b.N]
		b.computed[e.field] = out
		e.compute(b, out)
	}
}

// compute evaluates the expression for each row of a batch, and stores the values in out.
func (e *expression) compute(b *Batch, out []string) {
	if e.alternatives != nil {
		e.computeAlternatives(b, out)
		return
	}
	joinsSkillNames := e.field == schema.FieldSkill && e.separator != schema.SkillsSeparator
	values := make([]string, len(e.operands))
	for row := range out {
		for k := range e.operands {
			values[k] = e.operands[k].value(b, row)
		}
		switch {
		case e.listed:
			out[row] = e.joinLists(values, ",", b.answersIn(row))
		case len(values) == 1:
			out[row] = values[0]
		case joinsSkillNames && slices.ContainsFunc(values, isSkillList):
			out[row] = e.joinLists(values, schema.SkillsSeparator, 1)
		default:
			out[row] = e.join(values)
		}
	}
}

func isSkillList(text string) bool { return strings.Contains(text, schema.SkillsSeparator) }

// value returns the operand's value in a row of a batch. In a wide table, a skipped row may have no entry in
// b.questions. Its question and row number are then empty.
func (o *operand) value(b *Batch, row int) string {
	switch o.kind {
	case fromCell:
		return b.cell(row, o.cell)
	case fromRowNumber:
		return strconv.FormatInt(b.First+int64(row), 10)
	case fromWideRow:
		if row < len(b.questions) {
			return strconv.FormatInt(b.questions[row].row, 10)
		}
	case fromQuestion:
		if row < len(b.questions) {
			return b.questions[row].name
		}
	case fromConstant:
	}
	return o.text
}

// answersIn returns the number of answers in a row of the layout "sequences". It returns 1 if the answer field is not a
// single column.
func (b *Batch) answersIn(row int) int {
	for _, e := range b.mapping.fields {
		if e.field == schema.FieldCorrect && e.cell >= 0 {
			return strings.Count(b.cell(row, e.cell), ",") + 1
		}
	}
	return 1
}

// join trims the values of the operands in place, and joins them with e.separator. The parts of a time are joined by
// timeparse.JoinTime instead. A missing part of an answer or a time counts as empty. IDs and names keep their spelling.
func (e *expression) join(values []string) string {
	for k := range values {
		values[k] = strings.TrimSpace(values[k])
	}
	if e.field == schema.FieldCorrect || e.field == schema.FieldKey || e.field == schema.FieldTime {
		e.clearGaps(values)
	}
	if e.field == schema.FieldTime {
		return timeparse.JoinTime(values)
	}
	if e.mayBeEmpty && slices.Max(values) == "" { // all values are empty
		return ""
	}
	return strings.Join(values, e.separator)
}

// joinLists joins lists element by element. An operand that is not a list is repeated for every element. The result has
// n elements. If a list has a different length, the result has that length instead, so that the caller can report the
// mismatch.
func (e *expression) joinLists(values []string, separator string, n int) string {
	lists := make([][]string, len(values))
	length := n
	for k, text := range values {
		lists[k] = strings.Split(text, separator)
		if len(lists[k]) > 1 && len(lists[k]) != n {
			length = len(lists[k])
		}
	}
	elements := make([]string, length)
	for at := range elements {
		for k, list := range lists {
			values[k] = list[min(at, len(list)-1)] // a shorter list repeats its last element
		}
		elements[at] = e.join(values)
	}
	return strings.Join(elements, separator)
}
