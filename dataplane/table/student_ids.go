package table

import (
	"context"
	"errors"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// MaskStudent returns the masked ID that an import gives to a student ID, or "" for an empty ID. It returns an error for
// an ID that an import rejects because a program has changed it, such as 1.23E+15.
//
// Unlike an import, MaskStudent does not reject missing-value markers such as NA or base64-encoded numbers, because
// those rules depend on the job or on the whole column. That is harmless: if an import rejected such an ID, its masked
// form matches no student.
func MaskStudent(masker *mask.Masker, id string) (string, error) {
	if !utf8.ValidString(id) {
		return "", errors.New("the text is not UTF-8: " + decode.SaveAsUTF8)
	}
	id = value.Name(id)
	if id == "" {
		return "", nil
	}
	if !literal.KindsOf(id).IsWord() {
		// The zero Mapper applies the newest rules.
		reason := new(Mapper).idFault(schema.FieldStudent, id)
		if reason != "" && reason != schema.DecimalFault {
			return "", errors.New(reword.Stored(reason))
		}
	}
	return masker.Mask(withoutExponent(id)), nil
}

// ScanStudents reads a file as an import does, and calls visit with the value of column in each row. The value is valid
// until visit returns. An error from visit is returned as an *InputError that names the row.
func ScanStudents(ctx context.Context, f decode.File, column string, visit func(id string) error) error {
	var names [schema.NumFields]string
	names[schema.FieldStudent] = column
	f.Keys[schema.FieldStudent] = "--column"
	return f.Scan(ctx, names, func(row int64, v *schema.Values) error {
		if err := visit(v[schema.FieldStudent]); err != nil {
			return &dataplane.InputError{File: f.Name, Row: row, Column: column, Text: err.Error()}
		}
		return nil
	})
}
