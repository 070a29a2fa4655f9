package columnflags

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// activitySurveyKey is the key in cli.App.Metadata of the survey that refineActivityColumns has made.
const activitySurveyKey = "activity survey"

// refineActivityColumns reads a whole xAPI or Caliper log, and adapts the guessed columns to all its records. It ignores read
// errors, because the import reports them.
func refineActivityColumns(c *cli.Context, path string, log decode.File, header []string, columns *jobfile.Columns) {
	survey := detect.NewActivitySurvey(header)
	if survey == nil {
		return
	}
	info, err := os.Stat(path)
	if err != nil || (!info.IsDir() && !info.Mode().IsRegular()) {
		return // a pipe can be read only once
	}
	_, _ = decode.Batches(c.Context, []decode.File{log}, survey.Names(), false, func(b *decode.Batch) error {
		var v schema.Values
		for k := range b.N {
			b.Values(k, &v)
			survey.Add(&v)
		}
		return nil
	})
	survey.Refine(columns)
	c.App.Metadata[activitySurveyKey] = survey
}

// ActivityKinds returns up to two distinct values of the activity column in the rows with a result. It does not read the log if
// refineActivityColumns has found that the column does not vary.
func ActivityKinds(c *cli.Context, log decode.File, activity, result string) []string {
	if survey, ok := c.App.Metadata[activitySurveyKey].(*detect.ActivitySurvey); ok && len(survey.Kinds()) < 2 {
		return survey.Kinds()
	}
	return SampleValues(c.Context, log, activity, result)
}

// SampleValues returns up to two distinct values of a column, sorted. If the last argument names a second column, rows
// in which that column is empty are ignored.
func SampleValues(ctx context.Context, log decode.File, column, required string) []string {
	seen := map[string]bool{}
	names := [schema.NumFields]string{schema.FieldSkill: column, schema.FieldCorrect: required}
	_, _ = decode.Batches(ctx, []decode.File{log}, names, false, func(b *decode.Batch) error { // the import reports any error
		var v schema.Values
		for k := range b.N {
			b.Values(k, &v)
			text := strings.Trim(v[schema.FieldSkill], " "+value.ListSeparator)
			if !value.Missing(text) && (required == "" || v[schema.FieldCorrect] != "") {
				seen[text] = true
			}
			if len(seen) > 1 {
				return decode.ErrEnough
			}
		}
		return nil
	})
	return slices.Sorted(maps.Keys(seen))
}
