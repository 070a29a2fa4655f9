package stage

import (
	"context"
	"slices"

	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// resolveFilterColumns gives each filter on the student, item or skill the spelling that data.columns has for that column. A
// reader accepts several spellings of a column's name, but only the mapped spelling makes a filter apply to the field, and so
// to lists of skills and to the attempt log.
func (i *importer) resolveFilterColumns(ctx context.Context) {
	mapped := []string{i.s.Columns.Student, i.s.Columns.Item, i.s.Columns.Skill}
	if len(i.s.Filter) == 0 || i.rules.Before(schema.IdentityRules) {
		return
	}
	var header []string
	if hash := i.in["events"]; hash != "" {
		header, _ = decode.Header(ctx, i.file(i.s.File, hash)) // the scan reports any error
	}
	i.s.Filter = slices.Clone(i.s.Filter)
	for k := range i.s.Filter {
		f := &i.s.Filter[k]
		if slices.Contains(mapped, f.Column) {
			continue
		}
		if same := slices.IndexFunc(mapped, func(name string) bool { return isSameColumn(name, f.Column, header) }); same >= 0 {
			f.Column = mapped[same]
		}
	}
}

// isSameColumn reports whether two names select the same column. If the header has neither, it compares the names.
func isSameColumn(a, b string, header []string) bool {
	first := detect.MatchColumn(a, header)
	second := detect.MatchColumn(b, header)
	if first >= 0 || second >= 0 {
		return first == second
	}
	return detect.LooseName(a) != "" && detect.LooseName(a) == detect.LooseName(b)
}
