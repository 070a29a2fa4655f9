package job

import (
	"strconv"
	"strings"

	"cohort/cli/exitcode"
	"cohort/cli/fields"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
)

// printCourse prints the course template with the given name for its job, course and model.
func (p *program) printCourse(name string) error {
	quoted := strings.ReplaceAll(templates.Course, "algebra", strconv.Quote(name))
	if _, err := jobfile.ParseSpec("course template", []byte(quoted)); err != nil {
		return exitcode.Usagef("%q is not a valid course name: use at most 64 letters, digits, dots, dashes and underscores, "+
			"and start with a letter or digit", name)
	}
	text := strings.ReplaceAll(templates.Course, "algebra", name)
	if fields.OfYAML(text)["name"] != name { // YAML gives some names another meaning, such as null and 1.10
		text = quoted
	}
	p.Printf("%s", text)
	return nil
}
