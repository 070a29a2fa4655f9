package columnflags

import (
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/preflight"
)

// columnField links a column flag to the field that it sets.
type columnField struct {
	flag   string
	column *string
}

func columnFields(c *jobfile.Columns) []columnField {
	return []columnField{{"student", &c.Student}, {"item", &c.Item}, {"skill", &c.Skill}, {"correct", &c.Correct.Column}, {"time", &c.Time}}
}

// setFlagColumns sets the columns that the user has chosen with a flag.
func setFlagColumns(c *cli.Context, columns *jobfile.Columns) {
	for _, f := range columnFields(columns) {
		if c.IsSet(f.flag) {
			*f.column = c.String(f.flag)
		}
	}
}

// givenColumns returns the columns that the user has chosen with a flag or with --set, by the flag's name.
func givenColumns(c *cli.Context) map[string]string {
	const unset = "(not given) "
	data := jobfile.DefaultSpec().Data
	data.Events = preflight.NeutralName
	for _, f := range columnFields(&data.Columns) {
		*f.column = unset + f.flag
	}
	setFlagColumns(c, &data.Columns)
	if overridden, err := withDataOverrides(c, data); err == nil { // WithOverrides reports invalid settings
		data = overridden
	}
	given := map[string]string{}
	for _, f := range columnFields(&data.Columns) {
		if *f.column != unset+f.flag {
			given[f.flag] = *f.column
		}
	}
	return given
}

// IsGiven reports whether the user has chosen a field's column, with its flag or with --set.
func IsGiven(c *cli.Context, field string) bool {
	return c.IsSet(field) || setsKey(c, "data.columns."+field)
}

// hasAllFlags reports whether every column flag is set, in which case nothing is detected.
func hasAllFlags(c *cli.Context) bool {
	return !slices.ContainsFunc(columnFields(&jobfile.Columns{}), func(f columnField) bool { return !c.IsSet(f.flag) })
}

// SetColumns sets the columns that the user has chosen.
func SetColumns(c *cli.Context, columns *jobfile.Columns) {
	given := givenColumns(c)
	for _, f := range columnFields(columns) {
		if column, ok := given[f.flag]; ok {
			*f.column = column
		}
	}
}
