package cli

import (
	"os"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// activitySurveyKey is the key in cli.App.Metadata of the survey that refineActivityColumns has made.
const activitySurveyKey = "activity survey"

// refineActivityColumns reads a whole xAPI or Caliper log, and adapts the guessed columns to all its records. It ignores read
// errors, because the import reports them.
func refineActivityColumns(c *cli.Context, path string, header []string, columns *jobfile.Columns) {
	survey := detect.NewActivitySurvey(header)
	if survey == nil {
		return
	}
	info, err := os.Stat(path)
	if err != nil || (!info.IsDir() && !info.Mode().IsRegular()) {
		return // a pipe can be read only once
	}
	log, err := localLog(c.Context, path)
	if err != nil {
		return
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

// activityKinds returns up to two distinct values of the activity column in the rows with a result. It does not read the log if
// refineActivityColumns has found that the column does not vary.
func activityKinds(c *cli.Context, log decode.File, activity, result string) []string {
	if survey, ok := c.App.Metadata[activitySurveyKey].(*detect.ActivitySurvey); ok && len(survey.Kinds()) < 2 {
		return survey.Kinds()
	}
	return sampleValues(c.Context, log, activity, result)
}
