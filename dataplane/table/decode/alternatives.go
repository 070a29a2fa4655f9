package decode

import (
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// hasAlternatives reports whether an expression has the form "a || b", and is not the name of a column.
func (f *File) hasAlternatives(text string, header []string) bool {
	if schema.MayBeAbsent(text) {
		return true // only cohort writes this form, so it applies under all rules
	}
	return schema.HasAlternatives(text) && !f.Rules.Before(schema.IdentityRules) && !slices.Contains(header, text)
}

// requiredExpression returns an expression with alternatives, or "" if a file need not have any of its columns.
func requiredExpression(text string) string {
	if schema.MayBeAbsent(text) {
		return ""
	}
	return text
}

// bindAlternatives adds an expression with alternatives to the mapping. The table must have the columns of one alternative.
func (m *mapping) bindAlternatives(f *File, e expression, text string, outside partitions, locate locator) error {
	var firstErr error
	e.alternatives = [][]operand{}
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

// bindOperands returns the operands of one alternative.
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

// computeAlternatives is expression.compute for an expression with alternatives.
func (e *expression) computeAlternatives(b *Batch, out []string) {
	var values []string
	for row := range out {
		out[row] = ""
		for _, operands := range e.alternatives {
			values = values[:0]
			for k := range operands {
				values = append(values, strings.TrimSpace(operands[k].value(b, row)))
			}
			if slices.ContainsFunc(values, value.Missing) {
				if len(values) == 1 && out[row] == "" {
					out[row] = values[0] // data.columns.missing may declare that a marker such as NA is a value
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

// freeField returns the field in which a pass extracts a column of an alternative. It prefers an unmapped field of the first
// pass, because each further pass parses every object again. Only the skill field can hold a list.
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
