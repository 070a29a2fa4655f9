package scoring

import (
	"bytes"
	"fmt"

	"cohort/dataplane/format/jsonscan"
)

// Formats lists the top-level fields of which a JSON request must have exactly one.
func Formats() []string {
	return []string{"inputs", "instances", "dataframe_split", "dataframe_records"}
}

// SplitFrame returns the fields columns and data of a dataframe_split. Their names may have any case.
func SplitFrame(frame []byte) (columns, data []byte) {
	for name, value := range jsonscan.Fields(frame) {
		switch {
		case bytes.EqualFold(name, []byte("columns")):
			columns = value
		case bytes.EqualFold(name, []byte("data")):
			data = value
		}
	}
	return columns, data
}

// countJSON counts the answers and students under each of the top-level fields in Formats. A missing field counts as
// empty. It first rejects any list, object or string that is longer than MaxAnswers.
func (c *counter) countJSON(body []byte) (err error) {
	if jsonscan.HasLongerThan(body, MaxAnswers) {
		return fmt.Errorf("a list, object or string in the request exceeds the maximum length of %d: split it into several requests", MaxAnswers)
	}
	formats := Formats()
	values := make([][]byte, len(formats))
	jsonscan.Lookup(body, formats, values)
	for k, value := range values {
		switch {
		case formats[k] == "dataframe_split":
			err = c.countSplit(value)
		case jsonscan.IsObject(value):
			err = c.countColumns(value)
		default:
			err = c.countRows(formats[k], value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// countRows counts the answers and students in a list of rows. A row with a student is a record of a data frame, and
// counts as one answer. A row that is a list, or that has the field "skills", is a sequence with one answer per
// element. Any other row counts as one answer. field names the list in errors.
func (c *counter) countRows(field string, rows []byte) error {
	names := []string{studentColumn, "skills"}
	values := make([][]byte, 2)
	sequences := 0
	for _, row := range jsonscan.Elements(rows) {
		jsonscan.Lookup(row, names, values)
		answers := 1
		student := values[0]
		skills := values[1]
		switch {
		case student != nil:
			if err := c.addStudent(jsonscan.Text(student)); err != nil {
				return err
			}
		case skills != nil:
			answers = jsonscan.Len(skills)
			sequences++
		case jsonscan.IsArray(row):
			answers = jsonscan.Len(row)
			sequences++
		}
		if sequences > MaxSequences {
			return fmt.Errorf("%s has %d sequences, at most %d are allowed: split it into several requests", field, jsonscan.Len(rows), MaxSequences)
		}
		if err := c.addAnswers(answers); err != nil {
			return err
		}
	}
	return nil
}

// countColumns counts a data frame that has a list for each column.
func (c *counter) countColumns(frame []byte) error {
	columns := make([][]byte, 2)
	jsonscan.Lookup(frame, []string{studentColumn, "skill"}, columns)
	students, skills := columns[0], columns[1]
	rows := max(jsonscan.Len(students), jsonscan.Len(skills))
	if err := c.addAnswers(rows); err != nil {
		return err
	}
	for _, student := range jsonscan.Elements(students) {
		if err := c.addStudent(jsonscan.Text(student)); err != nil {
			return err
		}
	}
	return nil
}

// countSplit counts a dataframe_split.
func (c *counter) countSplit(frame []byte) error {
	columns, data := SplitFrame(frame)
	studentIndex := -1
	for k, name := range jsonscan.Elements(columns) {
		if string(jsonscan.Text(name)) == studentColumn {
			studentIndex = k
			break
		}
	}

	for _, row := range jsonscan.Elements(data) {
		if err := c.addAnswers(1); err != nil {
			return err
		}
		if studentIndex < 0 {
			continue
		}
		if student, ok := elementAt(row, studentIndex); ok {
			if err := c.addStudent(jsonscan.Text(student)); err != nil {
				return err
			}
		}
	}
	return nil
}

// elementAt returns the element of a JSON list at an index. ok is false if the list is too short.
func elementAt(list []byte, index int) (element []byte, ok bool) {
	for k, element := range jsonscan.Elements(list) {
		if k == index {
			return element, true
		}
	}
	return nil, false
}
