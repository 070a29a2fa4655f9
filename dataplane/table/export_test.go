package table

import (
	"cohort/dataplane/format/jsonrow"
	"cohort/dataplane/table/schema"
)

// Extract returns the values of the mapped columns in a JSON object.
func Extract(names [schema.NumFields]string, value string) (schema.Values, *schema.Fault) {
	var v schema.Values
	fault := jsonrow.NewFields(names).Values(value, &v)
	return v, fault
}

// SkipSurvey ends the survey of the current file, so that its first rows can be read by column.
func (r *Reader) SkipSurvey() { r.survey.file.remaining = 0 }
