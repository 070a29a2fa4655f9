package decode

import (
	"path"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// A job file gives each field a column expression: the name of a column, or several names joined by " + ". The decoders of
// the file formats do not interpret expressions. A decoder calls File.bind, and supplies the cells of the columns that the
// mapping lists. mapping.apply then computes the fields in the same way for every format.

// mapping binds the column expressions to the columns of one table.
type mapping struct {
	columns    []int                   // the columns that the decoder supplies, in the order of a batch's cells
	places     [schema.NumFields][]int // the columns that each field uses
	questions  []detect.Question       // the questions of a wide table, or nil; if set, each batch row has an extra cell with the score
	fields     []expression
	allColumns []string // the header of delimited text or a sheet; nil for other formats
}

// expression is the bound expression of a field.
type expression struct {
	file       *File // says which values are missing
	field      schema.Field
	cell       int // index of the cell that holds the value, or −1 if mapping.apply computes it
	operands   []operand
	separator  string // joins the values of the operands
	mayBeEmpty bool   // if set, joining empty operands gives "" instead of only separators
	listed     bool   // the value has one element per answer, as in the "sequences" layout

	alternatives [][]operand // replaces operands in an expression such as "a || b"
}

// operandKind says where the value of an operand comes from.
type operandKind int

const (
	fromCell operandKind = iota
	fromConstant
	fromRowNumber
	fromWideRow // the row number in a wide table, which several answers share
	fromQuestion
)

// operand is one name in an expression.
type operand struct {
	kind operandKind
	cell int    // set for fromCell
	text string // set for fromConstant
}

// isSingleCell reports whether the operands are one column of the table, whose value needs no computation.
func isSingleCell(operands []operand) bool {
	return len(operands) == 1 && operands[0].kind == fromCell
}

// locator returns the index of the named column for a field. For skills, it may return several columns with the same
// name.
type locator func(field schema.Field, name string) ([]int, error)

// bind resolves the column expressions in names for a table with the given header. Each operand is a virtual column
// such as $row, a Hive partition, or a column that locate finds. For a wide table, bind also finds the questions.
func (f *File) bind(header []string, names [schema.NumFields]string, locate locator) (*mapping, error) {
	m := &mapping{}
	wide := schema.IsWide(names) && !f.isRecord
	partitions := f.partitionsOutside(header)
	for _, field := range schema.NamedFields(names) {
		text := names[field]
		e := f.newExpression(field, text)
		if f.hasAlternatives(text, header) && !wide {
			if err := m.bindAlternatives(f, e, text, partitions, locate); err != nil {
				return nil, err
			}
			continue
		}

		countsTableRows := wide && isPerRow(field) && !f.Rules.Before(schema.CheckedRules)
		listsQuestions := wide && field == schema.FieldCorrect // bindQuestions binds these columns
		for _, name := range splitExpression(text, header) {
			if o, ok := f.virtualOperand(name, partitions); ok {
				if o.kind == fromRowNumber && countsTableRows {
					o.kind = fromWideRow
				}
				e.operands = append(e.operands, o)
				continue
			}
			columns, err := locate(field, name)
			if err != nil {
				return nil, err
			}
			m.places[field] = append(m.places[field], columns...)
			if !listsQuestions {
				m.addColumns(&e, columns)
			}
		}
		if isSingleCell(e.operands) {
			e.cell = e.operands[0].cell
		}
		m.fields = append(m.fields, e)
	}
	if wide {
		return m, m.bindQuestions(f, header, names)
	}
	return m, nil
}

// newExpression returns the expression of a field, still without operands.
func (f *File) newExpression(field schema.Field, text string) expression {
	return expression{
		file:       f,
		field:      field,
		cell:       -1,
		separator:  separatorOf(field),
		listed:     f.sequences && schema.IsListed(field) && !schema.IsBuiltIn(text),
		mayBeEmpty: field == schema.FieldCorrect && !f.Rules.Before(schema.CheckedRules),
	}
}

// isPerRow reports whether a field has the same value for all answers in a row of a wide table. In such a field, $row
// counts table rows. In other fields, it counts answers.
func isPerRow(field schema.Field) bool {
	return field == schema.FieldStudent || field == schema.FieldTogether
}

// splitExpression returns the column names in an expression. It does not split the name of an existing column that
// contains " + ".
func splitExpression(text string, header []string) []string {
	names := strings.Split(text, schema.JoinOperator)
	if !slices.ContainsFunc(names, schema.IsVirtual) && detect.MatchColumn(text, header) >= 0 {
		return []string{text}
	}
	return names
}

// virtualOperand returns the operand for a name that is not a column of the table. Such a name is $file, $row,
// $question, $score, or a Hive partition in outside. ok is false for any other name.
func (f *File) virtualOperand(name string, outside partitions) (o operand, ok bool) {
	if f.isRecord {
		return o, false
	}
	switch name {
	case schema.ColumnFile:
		base := path.Base(strings.ReplaceAll(f.Name, `\`, "/"))
		stem, _, _ := strings.Cut(base, ".")
		return operand{kind: fromConstant, text: stem}, true
	case schema.ColumnRow:
		return operand{kind: fromRowNumber}, true
	case settings.QuestionColumn:
		return operand{kind: fromQuestion}, true
	case settings.ScoreColumn:
		return operand{kind: fromConstant}, true // a placeholder, which bindQuestions replaces
	}
	if k := detect.MatchColumn(name, outside.names); k >= 0 {
		return operand{kind: fromConstant, text: outside.values[k]}, true
	}
	return o, false
}

// addColumns adds the columns that match one name to an expression. Several columns form a list of skills.
func (m *mapping) addColumns(e *expression, columns []int) {
	for _, column := range columns {
		if !slices.Contains(m.columns, column) {
			m.columns = append(m.columns, column)
		}
		e.operands = append(e.operands, operand{kind: fromCell, cell: slices.Index(m.columns, column)})
	}
	if len(columns) > 1 {
		e.separator = schema.SkillsSeparator
	}
}

// bindQuestions finds the questions of a wide table, and makes their score the value of FieldCorrect.
func (m *mapping) bindQuestions(f *File, header []string, names [schema.NumFields]string) (err error) {
	m.questions, err = f.questionsOf(header, names, m.places)
	if m.questions == nil {
		return err
	}
	scoreCell := len(m.columns) // the extra cell at the end of each batch row
	for k := range m.fields {
		if m.fields[k].field == schema.FieldCorrect {
			m.fields[k] = expression{field: schema.FieldCorrect, cell: scoreCell}
		}
	}
	return err
}

// cellsPerRow returns the number of cells that a row of a batch has.
func (m *mapping) cellsPerRow() int {
	if m.questions != nil {
		return len(m.columns) + 1
	}
	return len(m.columns)
}

// ownNames removes $file, $row and partitions from the expressions. The remaining names must be in the file's header.
// An expression with alternatives is kept whole, or is cleared if it is optional.
func (f *File) ownNames(names [schema.NumFields]string) [schema.NumFields]string {
	partitions := f.partitionsOutside(nil)
	isOutsideTable := func(name string) bool {
		isPartition := !schema.IsWideName(name) && detect.MatchColumn(name, partitions.names) >= 0
		return schema.IsBuiltIn(name) || isPartition
	}
	for field, name := range names {
		if schema.HasAlternatives(name) {
			names[field] = requiredExpression(name)
			continue
		}
		operands := slices.DeleteFunc(schema.OperandNames(name), isOutsideTable)
		names[field] = strings.Join(operands, schema.JoinOperator)
	}
	return names
}
