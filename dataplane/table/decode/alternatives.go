package decode

import (
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
)

// hasAlternatives reports whether an expression has the form "a || b", and is not the name of a column.
func (f *File) hasAlternatives(text string, header []string) bool {
	if schema.MayBeAbsent(text) {
		return true // only cohort writes this form, so it applies under all rules
	}
	return schema.HasAlternatives(text) && !f.Rules.Before(schema.IdentityRules) && !slices.Contains(header, text)
}

// requiredExpression returns text unchanged, or "" if the expression is optional (see schema.OrEmpty).
func requiredExpression(text string) string {
	if schema.MayBeAbsent(text) {
		return ""
	}
	return text
}

// bindAlternatives binds an expression such as "a || b" and adds it to the mapping. It omits the alternatives whose
// columns the table lacks. If none remains and the expression is not optional, it returns the error of the first
// alternative.
func (m *mapping) bindAlternatives(f *File, e expression, text string, outside partitions, locate locator) error {
	var firstErr error
	e.alternatives = [][]operand{} // not nil, so that compute calls computeAlternatives
	for _, alternative := range schema.Alternatives(text) {
		operands, err := m.bindOperands(f, e.field, alternative, outside, locate)
		if err == nil {
			e.alternatives = append(e.alternatives, operands)
		} else if firstErr == nil {
			firstErr = err
		}
	}
	if len(e.alternatives) == 0 && !schema.MayBeAbsent(text) {
		return firstErr
	}
	if len(e.alternatives) == 1 && isSingleCell(e.alternatives[0]) {
		e.cell = e.alternatives[0][0].cell // a single column needs no computation
	}
	m.fields = append(m.fields, e)
	return nil
}

// bindOperands returns the operands of one alternative, and adds their columns to the mapping. It returns an error if a
// column cannot be located.
func (m *mapping) bindOperands(f *File, field schema.Field, alternative string, outside partitions, locate locator) ([]operand, error) {
	var bound expression
	for _, name := range schema.OperandNames(alternative) {
		if o, ok := f.virtualOperand(name, outside); ok {
			bound.operands = append(bound.operands, o)
			continue
		}
		columns, err := locate(field, name)
		if err != nil {
			return nil, err
		}
		m.places[field] = append(m.places[field], columns...)
		m.addColumns(&bound, columns)
	}
	return bound.operands, nil
}

// computeAlternatives evaluates an expression such as "a || b" for each row of a batch, and stores the values in out. A
// row gets the value of the first alternative in which no operand is missing. If there is none, the row gets the first
// missing-value marker among the single-operand alternatives, or "".
func (e *expression) computeAlternatives(b *Batch, out []string) {
	var values []string
	for row := range out {
		out[row] = ""
		for _, operands := range e.alternatives {
			values = values[:0]
			for k := range operands {
				values = append(values, strings.TrimSpace(operands[k].value(b, row)))
			}
			if slices.ContainsFunc(values, e.file.skipsAlternative) {
				if len(values) == 1 && out[row] == "" {
					out[row] = values[0] // the mapper names the marker in its errors, or knows it as an outcome
				}
				continue
			}
			switch {
			case e.listed:
				out[row] = e.joinLists(values, ",", b.answersIn(row))
			case len(values) == 1:
				out[row] = values[0]
			default:
				out[row] = e.join(values)
			}
			break
		}
	}
}

// freeField returns the field that will hold a column of an alternative during extraction. If the column's own field is
// taken in the first pass, it returns an unmapped field that is free in that pass. This avoids another pass, which
// would parse every object again. The skill field is never exchanged, because only it can hold a list.
func (c *jsonColumns) freeField(field schema.Field) schema.Field {
	if field == schema.FieldSkill || len(c.passes) == 0 || c.passes[0].names[field] == "" {
		return field
	}
	for other := range schema.NumFields {
		if other != schema.FieldSkill && c.names[other] == "" && c.passes[0].names[other] == "" {
			return other
		}
	}
	return field
}

// lastKeys applies lastKey to each alternative of an expression.
func lastKeys(text string) string {
	alternatives := schema.Alternatives(text)
	for k := range alternatives {
		alternatives[k] = lastKey(alternatives[k])
	}
	return strings.Join(alternatives, schema.OrOperator)
}
