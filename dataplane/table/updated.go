package table

import (
	"strings"

	"cohort/dataplane/decision"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/timeparse"
)

// parseUpdated converts a record's modification time or revision number to Event.Updated. An empty string gives 0.
func (m *Mapper) parseUpdated(s string) (int64, *schema.Fault) {
	whole, ok := m.parseWholeUpdated(s)
	switch {
	case ok && m.KeepsRecords:
		return decision.ScaleRevision(whole), nil
	case ok:
		return whole, nil
	case !m.KeepsRecords:
		return 0, m.fault(schema.FieldUpdated, "the value is neither a whole number nor a time such as 2006-01-02 15:04:05")
	}
	if revision, ok := m.parseDecimalUpdated(s); ok {
		return revision, nil
	}
	at, fault := m.parseAmbiguousUpdated(s)
	return decision.ScaleRevision(at), fault
}

// parseWholeUpdated parses a whole number, or converts a time that has only one meaning to microseconds.
func (m *Mapper) parseWholeUpdated(s string) (int64, bool) {
	if s == "" {
		return 0, true
	}
	if n, ok := literal.ParseWhole(s); ok {
		return n, true
	}
	order := timeparse.DateOrderOf(m.c.TimeFormat)
	at, fault := timeparse.Read(s, order, m.zone, schema.NewestRules)
	if fault != timeparse.NoFault {
		at, fault = m.readTime(s, order) // the time may have a zone name
	}
	return at, fault == timeparse.NoFault
}

// parseDecimalUpdated parses a number such as 1767225600.25 or a spreadsheet's 46023,5. Its unit does not matter, because
// revisions are only compared with each other.
func (m *Mapper) parseDecimalUpdated(s string) (int64, bool) {
	if strings.Trim(s, "0123456789,.") == "" {
		s, _ = m.plainNumber(schema.FieldUpdated, s)
	}
	if !literal.IsNumber(s) || lacksDigits(s) {
		return 0, false
	}
	if millionths, ok := literal.ParseDecimal(s, decision.RevisionDecimals); ok && decision.IsScalable(millionths) {
		return millionths, true
	}
	whole, ok := literal.ParseDecimal(s, 0)
	return decision.ScaleRevision(whole), ok
}

// parseAmbiguousUpdated converts a date such as 12/1/2026 to microseconds. If no date of its column shows the order of day and
// month, the time column decides, and then the other files.
func (m *Mapper) parseAmbiguousUpdated(s string) (int64, *schema.Fault) {
	if _, fault := m.readTime(s, timeparse.DateOrderOf(m.c.TimeFormat)); fault == timeparse.Ambiguous {
		order, unknown := m.dateOrderOf(schema.FieldUpdated)
		if unknown != nil {
			return 0, unknown
		}
		if at, fault := m.readTime(s, order); fault == timeparse.NoFault {
			return at, nil
		}
	}
	return 0, m.fault(schema.FieldUpdated, "the value is neither a number nor a time such as 2006-01-02 15:04:05")
}
