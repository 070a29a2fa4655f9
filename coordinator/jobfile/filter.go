package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/settings"
)

const filterKey = "data.filter"

// checkFilters checks the key data.filter.
func (d *decoder) checkFilters(s *DataSpec) {
	if len(s.Filter) > 0 && strings.HasPrefix(s.Events, "dataset:") {
		d.errorAt(filterKey, "cannot be applied to an imported dataset: import the file again with the filter")
	}
	if len(s.Filter) > settings.MaxFilters {
		d.errorAt(filterKey, "lists %d conditions; the maximum is %d", len(s.Filter), settings.MaxFilters)
	}
	for k, f := range s.Filter {
		path := fmt.Sprintf("%s[%d]", filterKey, k)
		switch {
		case d.bad[path], d.bad[path+".keep"], d.bad[path+".drop"]:
		case strings.TrimSpace(f.Column) == "":
			d.errorAt(path+".column", "is missing: name the column")
		case (len(f.Keep) == 0) == (len(f.Drop) == 0):
			d.errorAt(path, "needs either keep or drop with a list of values, as in {column: role, drop: [staff]}")
		case f.Column != s.Columns.Skill && slices.Contains(s.Lookup.Take, f.Column):
			d.errorAt(path+".column", "%q is in the lookup file, where only the skill can be filtered: filter by item or skill instead", f.Column)
		}
	}
}

// checkAttemptFilters checks that the attempt log has the filtered columns.
func (d *decoder) checkAttemptFilters(filters []FilterSpec) {
	for k, f := range filters {
		if known := settings.AttemptFilterColumns(); f.Column != "" && !slices.Contains(known, f.Column) {
			d.errorAt(fmt.Sprintf("%s[%d].column", filterKey, k), "%q is not a column of the attempt log; known: %s", f.Column, strings.Join(known, ", "))
		}
	}
}
