package settings

// Filter selects rows by the value of one column. It has either Keep or Drop.
type Filter struct {
	// Column is any column of the events. If it is the skill column, a row matches if any of its skills is listed.
	Column string `yaml:"column" json:"column"`
	// Keep lists the values of the only rows to keep. Letter case matters only in values with digits, and in mapped columns
	// that `merge_spellings` does not list. It never matters in `true` and `false`. `""` matches missing values.
	Keep []string `yaml:"keep,omitempty" json:"keep,omitempty"`
	// Drop lists the values of the rows to drop. Listed values are stored unmasked with the job, even if they are student IDs.
	Drop []string `yaml:"drop,omitempty" json:"drop,omitempty"`
}

// MaxFilters is the maximum number of filters of a job.
const MaxFilters = 4

// AttemptFilterColumns returns the columns of the attempt log that a Filter can name.
func AttemptFilterColumns() []string {
	return []string{"student", "item", "skill", "correct", "id", "together", "model"}
}

// AttemptFilters translates a file's filters into filters for the attempt log. c is the file's column mapping. Only
// filters on the student, item and skill columns are kept.
func AttemptFilters(filters []Filter, c Columns) (shared []Filter) {
	log := AttemptColumns()
	for _, f := range filters {
		switch f.Column {
		case c.Student:
			f.Column = log.Student
		case c.Item:
			f.Column = log.Item
		case c.Skill:
			f.Column = log.Skill
		default:
			continue
		}
		shared = append(shared, f)
	}
	return shared
}
