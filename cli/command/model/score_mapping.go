package model

import (
	"context"

	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
)

// copyTrainedMapping gives data the mapping of a training job, and reports whether the log fits that mapping. The log may lack
// the columns of first_try, options and the maximum points. Filters that only select the training data are not copied.
func (p *program) copyTrainedMapping(ctx context.Context, data *jobfile.DataSpec, trained jobfile.DataSpec) bool {
	fitted := trained
	fitted.Columns.FirstTry.Column = ""
	fitted.Columns.Options.Column = ""
	if submit.CheckLocalLog(ctx, data.Events, fitted) != nil {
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

func logHasColumn(ctx context.Context, data *jobfile.DataSpec, column string) bool {
	log, err := upload.LocalLog(ctx, data.Events)
	if err != nil {
		return false
	}
	log.Encoding = data.Encoding
	found, err := decode.Inspect(ctx, log, []string{data.Columns.Correct.Column, column})
	return err == nil && detect.MatchColumn(column, found.Header) >= 0
}
