package model

import (
	"context"
	"errors"
	"slices"
	"strings"

	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// copyTrainedMapping gives data the mapping of a training job, and reports whether the log fits that mapping. The log may lack
// the columns of first_try, options and the maximum points. Filters that only select the training data are not copied.
func (p *program) copyTrainedMapping(ctx context.Context, data *jobfile.DataSpec, trained jobfile.DataSpec) bool {
	fitted := trained
	fitted.Columns.FirstTry.Column = ""
	fitted.Columns.Options.Column = ""
	fitted.Columns.Together = withoutStudent(trained.Columns.Together, trained.Columns.Student)
	err := submit.CheckLocalLog(ctx, data.Events, fitted)
	if _, hasOtherEncoding := errors.AsType[decode.EncodingError](err); hasOtherEncoding { // a later export may be UTF-8
		fitted.Encoding = ""
		err = submit.CheckLocalLog(ctx, data.Events, fitted)
	}
	if err != nil {
		return false
	}
	restore := func(key string, column *string, name string) {
		if name == "" {
			return
		}
		*column = name
		if err := submit.CheckLocalLog(ctx, data.Events, fitted); err != nil {
			*column = ""
			p.Inform("warning: the log is read without the training job's data.columns.%s: %v", key, err)
		}
	}
	restore("first_try", &fitted.Columns.FirstTry.Column, trained.Columns.FirstTry.Column)
	restore("options", &fitted.Columns.Options.Column, trained.Columns.Options.Column)

	data.Columns = fitted.Columns
	data.Layout = fitted.Layout
	data.Encoding = fitted.Encoding
	if f, ok := table.ZeroPointFilter(trained.Filter, trained.Columns.Correct.Column); ok && logHasColumn(ctx, data, f.Column) {
		data.Filter = []settings.Filter{f}
	}
	return true
}

// withoutStudent removes the student's columns from the expression of together, which a new job may not store unmasked. The groups
// stay the same, because each belongs to one student.
func withoutStudent(together, student string) string {
	isStudent := func(name string) bool { return detect.ContainsColumn(schema.OperandNames(student), name) }
	others := slices.DeleteFunc(schema.OperandNames(together), isStudent)
	if len(others) == 0 || len(schema.Alternatives(together)) > 1 || !detect.ContainsColumn(schema.OperandNames(together), student) {
		return together
	}
	return strings.Join(others, schema.JoinOperator)
}

func logHasColumn(ctx context.Context, data *jobfile.DataSpec, column string) bool {
	log, err := upload.LocalLog(ctx, data.Events)
	if err != nil {
		return false
	}
	log.Encoding = data.Encoding
	found, err := decode.Inspect(ctx, log, []string{data.Columns.Correct.Column, column})
	return err == nil && detect.MatchColumn(column, found.Header) >= 0
}
