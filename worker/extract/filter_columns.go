package extract

import (
	"context"
	"slices"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// resolveFilterColumns gives each filter on the student, item or skill the spelling that data.columns has for that column. A
// reader accepts several spellings of a column's name, but only the mapped spelling makes a filter apply to the field, and so
// to lists of skills and to the attempt log.
func (in input) resolveFilterColumns(ctx context.Context) []settings.Filter {
	mapped := []string{in.s.Columns.Student, in.s.Columns.Item, in.s.Columns.Skill}
	if len(in.s.Filter) == 0 || in.parsing.Before(schema.IdentityRules) {
		return in.s.Filter
	}
	var header []string
	if hash := in.files["events"]; hash != "" {
		header, _ = decode.Header(ctx, in.file(in.s.File, hash)) // the scan reports any error
	}
	filters := slices.Clone(in.s.Filter)
	for k := range filters {
		f := &filters[k]
		if slices.Contains(mapped, f.Column) {
			continue
		}
		if same := slices.IndexFunc(mapped, func(name string) bool { return detect.IsSameColumn(name, f.Column, header) }); same >= 0 {
			f.Column = mapped[same]
		}
	}
	return filters
}
