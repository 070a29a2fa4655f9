package table

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"cohort/dataplane/lake"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Most jobs map only the basic columns, and most rows are plain: they are valid and need no normalisation. Consecutive
// plain rows are converted one column at a time, which is several times faster than Reader.Row. Every other row is left
// to Reader.Row, so the fast path never drops or rejects a row.

// plainBatch holds the rows of a batch by column.
type plainBatch struct {
	cells   [schema.NumFields][]string // empty for unmapped fields
	general []byte                     // 1 for each row that is not plain
	correct []bool
	isHigh  []bool // see scoreRange.isHigh
	elapsed []int64
	order   []int64

	events lake.EventColumns // buffers for takePlain
}

// canUseFastPath reports whether the Reader uses only the callbacks, settings and columns that takePlain supports.
func (r *Reader) canUseFastPath() bool {
	c := &r.c
	names := &r.names
	hasRowCallback := r.Files != nil || r.Answer != nil || r.visit != nil
	if r.EmitColumns == nil || hasRowCallback || r.Rules.Before(schema.TimeRules) {
		return false
	}
	dropsRows := r.bounds != Bounds{} || r.filters != nil || r.voided != nil || r.attempts != nil || r.revisions != nil ||
		r.accounts != nil || r.parents
	changesValues := r.Sequences || r.Lookup != nil || c.Missing != nil || c.SkillSeparator != "" || len(c.MergeSpellings) > 0
	hasBasicColumns := names[schema.FieldStudent] != "" && names[schema.FieldSkill] != "" &&
		names[schema.FieldCorrect] != "" && names[schema.FieldTime] != ""
	hasUnsupportedColumn := len(c.Groups) > 0 || c.HasDetails() || names[schema.FieldKey] != "" ||
		names[schema.FieldUpdated] != "" || names[schema.FieldTogether] != ""
	return hasBasicColumns && !hasUnsupportedColumn && !dropsRows && !changesValues
}

// loadPlain copies a batch into r.plain by column, and parses its answers, order numbers and response times. It marks
// each row that needs the general path in r.plain.general. It changes no state that affects events.
func (r *Reader) loadPlain(b *decode.Batch) {
	p := &r.plain
	p.general = resizeBuffer(p.general, b.N)
	clear(p.general)
	for k := range b.Faults {
		p.general[k] = 1
	}
	for k := range b.Left {
		p.general[k] = 1
	}
	for f := range schema.NumFields {
		p.cells[f] = b.AppendColumn(p.cells[f][:0], f)
		p.checkCells(b, f)
	}

	r.parsePlainGrades(b.N)
	p.order = p.parseNumbers(p.order, schema.FieldOrder, parseOrder)
	p.elapsed = p.parseNumbers(p.elapsed, schema.FieldElapsed, func(text string) (int64, bool) {
		elapsed, ok := parseElapsed(text, r.c.ElapsedUnit)
		if !ok || literal.AreDigits(text) {
			return elapsed, ok
		}
		// In a file with semicolons, a dot may separate thousands.
		return elapsed, !r.semicolons && literal.KindsOf(text).Within(literal.NumberBytes)
	})
}

// parsePlainGrades parses the answers of the n rows in r.plain, and marks the rows that are dropped or invalid.
func (r *Reader) parsePlainGrades(n int) {
	p := &r.plain
	p.correct = resizeBuffer(p.correct, n)
	p.isHigh = resizeBuffer(p.isHigh, n)
	clear(p.isHigh)
	isDefault := r.c.Correct.Right == "" && r.c.Correct.Threshold <= 1 && len(r.c.Correct.Drop) == 0
	for k, text := range p.cells[schema.FieldCorrect] {
		if isDefault && len(text) == 1 && text[0]|1 == '1' { // the text is 0 or 1
			p.correct[k] = text[0] == '1'
			continue
		}
		r.scores.isHigh = false
		right, dropReason, fault := r.parseGrade(text, "")
		p.isHigh[k] = r.scores.isHigh
		p.correct[k] = right
		if dropReason != "" || fault != nil || slices.Contains(r.c.Correct.Drop, text) {
			p.general[k] = 1
		}
	}
}

// checkCells marks a row for the general path if its value of field f may be changed or rejected by checkValues or
// splitSkills. A plain value is printable, trimmed and not a missing-value marker. In a field for IDs or skills, it
// must also satisfy literal.IsName. A time may have any characters inside. Only the student and the skill must not be empty.
func (p *plainBatch) checkCells(b *decode.Batch, f schema.Field) {
	required := f == schema.FieldStudent || f == schema.FieldSkill
	isName := isID(f) || f == schema.FieldSkill
	if f >= schema.FieldGroup || (b.Digits && !required) {
		return
	}
	for k, text := range p.cells[f] {
		plain := text != "" || !required
		if text != "" && !b.Digits {
			plain = (b.Printable || (f == schema.FieldTime && isTrimmedUTF8(text)) || literal.IsPrintable(text)) &&
				text[0] != ' ' && text[len(text)-1] != ' ' && // already trimmed
				(!isName || literal.IsName(text)) &&
				((text[0] <= '9' && text[0] >= '0') || !value.Missing(text)) // no marker begins with a digit
		}
		if !plain {
			p.general[k] = 1
		}
	}
}

func isTrimmedUTF8(text string) bool {
	return len(strings.TrimSpace(text)) == len(text) && utf8.ValidString(text)
}

// parseNumbers parses the values of a field into a buffer, and marks the rows for which parse fails.
func (p *plainBatch) parseNumbers(to []int64, f schema.Field, parse func(string) (int64, bool)) []int64 {
	to = resizeBuffer(to, len(p.cells[f]))
	for k, text := range p.cells[f] {
		var ok bool
		to[k], ok = parse(text)
		if !ok {
			p.general[k] = 1
		}
	}
	return to
}

// takePlain passes consecutive plain rows of r.plain to r.EmitColumns, starting at the index from. It returns the
// number of rows that it took. The result is 0 if the row at from needs the general path.
func (r *Reader) takePlain(from int) (int, error) {
	p := &r.plain
	n := bytes.IndexByte(p.general[from:], 1)
	if n < 0 {
		n = len(p.general) - from
	}
	if n == 0 || r.survey.generalRows() > 0 {
		return 0, nil
	}

	// An erased student or an invalid time ends the run of plain rows early.
	e := &p.events
	n = r.maskStudents(e, p.cells[schema.FieldStudent][from:][:n])
	e.Time = r.appendTimes(e.Time[:0], p.cells[schema.FieldTime][from:][:n])
	n = len(e.Time)
	if n == 0 {
		return 0, nil
	}

	e.Student = e.Student[:n]
	e.Number = e.Number[:n]
	e.Correct = p.correct[from:][:n]
	e.Item = rowsOf(p.cells[schema.FieldItem], from, n)
	e.Skill = rowsOf(p.cells[schema.FieldSkill], from, n)
	e.ID = rowsOf(p.cells[schema.FieldID], from, n)
	e.Elapsed = rowsOf(p.elapsed, from, n)
	e.Order = rowsOf(p.order, from, n)
	for k, name := range rowsOf(p.cells[schema.FieldSkillName], from, n) {
		r.skills = append(r.skills[:0], e.Skill[k])
		at := Position{Time: e.Time[k]}
		if e.Order != nil {
			at.Order = e.Order[k]
		}
		r.noteSkillNames(name, at)
	}

	r.countRows(int64(n))
	r.Stats.Kept += int64(n)
	r.surveyPlain(from, n)
	return n, r.EmitColumns(e)
}

// maskStudents sets e.Student and e.Number. It stops at the first erased student, and returns the number of rows before it.
func (m *Mapper) maskStudents(e *lake.EventColumns, ids []string) int {
	students := resizeBuffer(e.Student, len(ids))
	numbers := resizeBuffer(e.Number, len(ids))
	e.Student = students
	e.Number = numbers

	// Consecutive rows mostly belong to the same student, who is then masked only once.
	last := ""
	masked := ""
	number := uint32(0)
	for k, id := range ids {
		if id != last {
			masked = m.mask.Mask(id)
			if masked == "" {
				return k
			}
			last = id
			number = uint32(m.mask.Last())
		}
		students[k] = masked
		numbers[k] = number
	}
	return len(ids)
}

// appendTimes parses times and appends them to a slice. It stops at the first invalid time.
func (m *Mapper) appendTimes(to []int64, texts []string) []int64 {
	for _, text := range texts {
		at, fault := m.parseTime(text)
		if fault != nil || m.scanErr != nil {
			break
		}
		to = append(to, at)
	}
	return to
}

// rowsOf returns n rows of a column, or nil if the column is not mapped.
func rowsOf[V any](column []V, from, n int) []V {
	if len(column) == 0 {
		return nil
	}
	return column[from : from+n]
}

// resizeBuffer returns a slice of length n. It reuses the backing array of s without clearing it.
func resizeBuffer[V any](s []V, n int) []V { return slices.Grow(s[:0], n)[:n] }
