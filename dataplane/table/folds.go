package table

import (
	"context"
	"strings"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// FoldOptions are the options of ReadFolds.
type FoldOptions struct {
	Student string // name of the student column
	Column  string // name of the fold number column
	Mask    *mask.Masker
	Missing []string // strings that mark a missing value; see settings.Columns.Missing
}

// ReadFolds reads a file that assigns students to folds, and masks the students.
func ReadFolds(ctx context.Context, f decode.File, o FoldOptions) (*lake.Folds, error) {
	folds := lake.NewFolds(o.Mask.Fingerprint())
	var names [schema.NumFields]string
	names[schema.FieldStudent] = o.Student
	names[schema.FieldOrder] = o.Column
	f.Missing = o.Missing
	f.Keys[schema.FieldStudent] = "split.student"
	f.Keys[schema.FieldOrder] = "split.column"

	err := f.Scan(ctx, names, func(row int64, v *schema.Values) error {
		fault := func(column, text string) error {
			return &dataplane.InputError{File: f.Name, Row: row, Column: column, Text: text}
		}
		student := strings.TrimSpace(v[schema.FieldStudent])
		switch {
		case !utf8.ValidString(student):
			return fault(o.Student, "the text is not UTF-8")
		case value.MissingIn(o.Missing, student):
			return fault(o.Student, "the student is empty")
		}
		if value.MissingIn(o.Missing, strings.TrimSpace(v[schema.FieldOrder])) {
			return fault(o.Column, "the fold is empty")
		}
		masked := o.Mask.Mask(student)
		if masked == "" { // the student has been erased
			return nil
		}
		if err := folds.Set(masked, value.Fold(v[schema.FieldOrder])); err != nil {
			return fault(o.Column, err.Error())
		}
		return nil
	})
	return folds, err
}
