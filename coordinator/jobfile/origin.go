package jobfile

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/dataplane/settings"
)

// Origin has the settings of a pipeline that decide which IDs its dataset has.
type Origin struct {
	Pipeline  string
	Source    string // source.kind
	HasUpload bool
	Columns   Columns
}

// IDColumns describes where the IDs of students, items and skills come from. It is empty if the pipeline reads only the
// attempt log. The text is stored and compared, so its format never changes.
func (o Origin) IDColumns() string {
	if o.Source == settings.Attempts && !o.HasUpload {
		return ""
	}
	c := o.Columns
	parts := []string{c.Student, c.Item, c.Skill}
	if c.SkillSeparator != "" {
		parts = append(parts, "split at "+c.SkillSeparator)
	}
	for _, field := range slices.Sorted(slices.Values(c.MergeSpellings)) {
		parts = append(parts, "merged "+field)
	}
	return strings.Join(parts, ", ")
}

// ReadOrigin returns the Origin of a job file that Spec.Text has written. Unlike ParseSpec, it applies no defaults and no
// checks, so every release and machine gets the same result.
func ReadOrigin(text string) Origin {
	var file struct {
		Name   string
		Source struct{ Kind string }
		Data   struct {
			Events  string
			Columns Columns
		}
	}
	_ = yaml.Unmarshal([]byte(text), &file) // an invalid key stays empty
	return Origin{Pipeline: file.Name, Source: file.Source.Kind, HasUpload: file.Data.Events != "", Columns: file.Data.Columns}
}
