package table

import (
	"cmp"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// detailFields returns the fields that a job can begin to map without losing its stored answers.
func detailFields() []schema.Field {
	return []schema.Field{schema.FieldFirstTry, schema.FieldOptions, schema.FieldUpdated}
}

// setDetails sets an event's FirstTry and Options from the logged attempt, the job's constants or the row.
func (m *Mapper) setDetails(e *dataplane.Event, v *schema.Values) *schema.Fault {
	e.FirstTry = m.details.FirstTry || m.c.FirstTry.Value
	e.Options = cmp.Or(m.details.Options, uint8(m.c.Options.Value))
	if text := m.readDetail(v, schema.FieldFirstTry); text != "" {
		isFirst, ok := value.Answer(text)
		if !ok {
			return m.fault(schema.FieldFirstTry, "the value is neither 1 nor 0, nor a word such as true or false")
		}
		e.FirstTry = isFirst
	}
	if text := m.readDetail(v, schema.FieldOptions); text != "" {
		n, ok := literal.ParseWhole(value.WithoutDecimals(text))
		isInRange := n == 0 || (n >= settings.MinOptions && n <= settings.MaxOptions)
		if !ok || !isInRange {
			return m.fault(schema.FieldOptions, "the number of choices must be from %d to %d, or 0 for another kind of question", settings.MinOptions, settings.MaxOptions)
		}
		e.Options = uint8(n)
	}
	return nil
}

// readDetail returns the trimmed value of a field, or "" if it is missing.
func (m *Mapper) readDetail(v *schema.Values, f schema.Field) string {
	if v[f] == "" {
		return ""
	}
	text := strings.TrimSpace(v[f])
	if m.IsMissing(text) {
		return ""
	}
	m.hasDetail[f] = true
	return text
}

// EmptyDetails returns the fields among first_try, options and updated whose column had no value in any row.
func (m *Mapper) EmptyDetails() (empty []schema.Field) {
	for _, f := range detailFields() {
		if m.names[f] != "" && !m.hasDetail[f] {
			empty = append(empty, f)
		}
	}
	return empty
}

// withOptionalDetails applies OptionalDetails to column expressions. Wide tables have no optional columns.
func (m *Mapper) withOptionalDetails(names [schema.NumFields]string) [schema.NumFields]string {
	if !m.OptionalDetails || schema.IsWide(names) {
		return names
	}
	for _, f := range detailFields() {
		if names[f] != "" {
			names[f] = schema.OrEmpty(names[f])
		}
	}
	return names
}
