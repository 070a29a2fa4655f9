package table

import (
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// Resolve calls read to pass the rows of a source to r. In some logs, a row changes the meaning of earlier or later
// rows: an xAPI statement can void another, dropping a first attempt also drops the later attempts, and dropping an
// answer's newest record also drops the older ones. For such logs, Resolve first calls read with other readers to find
// these rows. All other logs are read only once.
func (r *Reader) Resolve(read func(*Reader) error) error {
	r.voided = nil
	r.attempts = nil
	r.revisions = nil
	r.names[schema.FieldStatement] = ""
	if r.Rules.Before(schema.CheckedRules) {
		return read(r)
	}
	defer r.clearStatementColumns()
	if err := r.surveyStatements(read); err != nil {
		return err
	}
	var err error
	switch {
	case r.c.Updated == settings.FirstRecord && r.c.ID != "":
		err = r.findDroppedAttempts(read)
	case r.Mark != nil && r.KeepsRecords: // markers withdraw the older records
	case r.c.Updated != settings.FirstRecord && r.c.Updated != "" && len(r.filters) > 0:
		err = r.findFilteredRevisions(read)
	}
	if err != nil {
		return err
	}
	return read(r)
}

// earlyReader returns a reader for a preliminary pass over the source. It passes each row to visit, and ignores invalid
// rows.
func (r *Reader) earlyReader(c settings.Columns, visit func(early *Mapper, v *schema.Values)) *Reader {
	m := NewMapper(c, r.mask, r.bounds)
	m.Rules = r.Rules
	m.Encoding = r.Encoding
	m.TrustsEncoding = r.TrustsEncoding
	m.Sequences = r.Sequences
	m.CompactDates = r.CompactDates
	m.BorrowedOrder = r.BorrowedOrder
	m.OptionalDetails = r.OptionalDetails
	m.KeepsRecords = r.KeepsRecords
	return &Reader{
		Mapper: m,
		Again:  r.Again,
		Rows:   r.Rows,
		Emit:   func(dataplane.Event) error { return nil },
		Reject: func(lake.Reject) error { return nil },
		visit: func(v *schema.Values) error {
			visit(m, v)
			return nil
		},
	}
}

// selectRow applies xAPI voiding and the filters, before the row's values are checked. It returns the reason for
// dropping the row, or "".
func (m *Mapper) selectRow(v *schema.Values) string {
	if m.attempts != nil {
		m.attempts.rows++
	}
	if m.revisions != nil {
		m.revisions.rows++
	}
	if reason := m.voided.reason(v[schema.FieldStatement]); reason != "" {
		return reason
	}
	if m.parents && isParent(v) {
		return parentReason
	}
	return m.excludeByFilter(m.filterCells(v))
}

// dependentReason returns why the current row is dropped together with another row of its answer, or because its student
// was erased under another ID. Otherwise it returns "".
func (m *Mapper) dependentReason(v *schema.Values) string {
	switch {
	case m.attempts != nil && m.followsDroppedAttempt(v):
		return laterAttemptReason
	case m.revisions != nil && m.precedesFilteredRevision(v):
		return filteredRevisionReason
	case m.accounts != nil:
		if isErased := m.accounts.add(v[schema.FieldStudent], v[schema.FieldSite]); isErased {
			return dataplane.ForgottenReason
		}
	}
	return ""
}

// hasID reports whether a row has an answer ID.
func (m *Mapper) hasID(v *schema.Values) bool {
	return !m.IsMissing(strings.TrimSpace(v[schema.FieldID]))
}
