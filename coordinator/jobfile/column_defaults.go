package jobfile

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
)

// fillColumns sets the default of each column that the job file does not name.
//
// The item column is optional. If the file names all required columns but no item column, the log is assumed to have no
// items, unless another setting uses items and the log has a header.
func fillColumns(root *yaml.Node, s *Spec) {
	if fieldAt(root, "data", "preset") != nil {
		return // a preset names every column that its dataset has
	}
	c := &s.Data.Columns
	defaults := settings.DefaultColumns()
	fill := func(column *string, name string, key ...string) bool {
		node := fieldAt(root, append([]string{"data", "columns"}, key...)...)
		if *column != "" || (node != nil && node.Tag != "!!null") {
			return false
		}
		*column = name
		return true
	}
	correct := []string{"correct"}
	if node := fieldAt(root, "data", "columns", "correct"); node != nil && node.Kind != yaml.ScalarNode {
		correct = append(correct, "column")
	}
	filled := []bool{
		fill(&c.Student, defaults.Student, "student"),
		fill(&c.Skill, defaults.Skill, "skill"),
		fill(&c.Correct.Column, defaults.Correct.Column, correct...),
		fill(&c.Time, defaults.Time, "time"),
	}
	if slices.Contains(filled, true) || (s.usesItem() && !usesPositions(*c)) {
		fill(&c.Item, defaults.Item, "item")
	}
}

// usesPositions reports whether the required columns are named by position, as in a file without a header.
func usesPositions(c Columns) bool {
	names := slices.DeleteFunc(schema.OperandNames(c.Student, c.Skill, c.Correct.Column, c.Time), schema.IsVirtual)
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !literal.IsWhole(name) })
}

// usesItem reports whether a setting requires data.columns.item, or the model reads items.
func (s *Spec) usesItem() bool {
	c := s.Data.Columns
	splitsSkills := c.SkillSeparator != "" && c.SkillSeparator != settings.OneSkill
	if s.Data.Lookup.File != "" || (splitsSkills && c.ID == "") {
		return true
	}
	return s.Kind != "import" && !s.readsDataset() && (s.Model.ReadsItems() || slices.Contains(s.Model.Inputs, "difficulty"))
}

// WithoutAssumedItem parses a job file like ParseSpec, but without the default item column. Use it for a log that lacks
// that column. ok is false if the file names an item column or a preset, if its model does not read items, or if the
// file is invalid without an item column.
func WithoutAssumedItem(file string, text []byte, set ...string) (s Spec, ok bool) {
	d := newDecoder(file, set)
	root := d.parseDocument(text)
	if root == nil {
		return s, false
	}
	s = d.decodeSpec(root)
	named := fieldAt(root, "data", "columns", "item") != nil || fieldAt(root, "data", "preset") != nil
	if named || !s.Model.ReadsItems() || s.Data.Columns.Item != settings.DefaultColumns().Item {
		return s, false
	}
	s, err := ParseSpec(file, text, append(slices.Clip(set), `data.columns.item=""`)...)
	return s, err == nil
}
