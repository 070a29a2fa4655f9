package lake

import (
	"slices"
	"strings"

	"cohort/dataplane/mask"
)

// RedactSkipped returns a copy of the list with the IDs of erased students removed from the file names.
func RedactSkipped(r *mask.Redactor, all []SkippedFiles) []SkippedFiles {
	all = slices.Clone(all)
	for k, s := range all {
		name := r.Name(s.Example)
		if name != s.Example && !strings.HasSuffix(strings.ToLower(name), s.Ending) {
			all[k].Ending = OtherEndings // the ID was in the file extension
		}
		all[k].Example = name
	}
	return all
}

// RedactExtraction removes the IDs of erased students from the file names in a manifest, and reports whether it changed
// any.
func RedactExtraction(r *mask.Redactor, e *Extraction) (changed bool) {
	dropped := slices.Clone(e.Dropped)
	skipped := RedactSkipped(r, e.Skipped)
	for k := range dropped {
		dropped[k].At = r.Place(dropped[k].At)
	}
	changed = !slices.Equal(dropped, e.Dropped) || !slices.Equal(skipped, e.Skipped)
	e.Dropped = dropped
	e.Skipped = skipped
	return changed
}
