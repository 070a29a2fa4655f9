package jobfile_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_KeepsDefaultsOfOmittedColumns(t *testing.T) {
	t.Parallel()
	const required = "student: u, skill: k, correct: c, time: t"
	for name, c := range map[string]struct {
		data, more string
		want       [5]string // student, item, skill, correct, time
	}{
		"one column":       {"columns: {skill: k}", "", [5]string{"user_id", "problem_id", "k", "correct", "order_id"}},
		"optional column":  {"columns: {elapsed: ms}", "", [5]string{"user_id", "problem_id", "skill_id", "correct", "order_id"}},
		"empty section":    {"columns: ", "", [5]string{"user_id", "problem_id", "skill_id", "correct", "order_id"}},
		"part of correct":  {"columns: {correct: {right: a, wrong: b}}", "", [5]string{"user_id", "problem_id", "skill_id", "correct", "order_id"}},
		"item turned off":  {"columns: {skill: k, item: ''}", "", [5]string{"user_id", "", "k", "correct", "order_id"}},
		"all required":     {"columns: {" + required + "}", "", [5]string{"u", "", "k", "c", "t"}},
		"rekt reads items": {"columns: {" + required + "}", "model: {kind: rekt}", [5]string{"u", "problem_id", "k", "c", "t"}},
		"difficulty":       {"columns: {" + required + "}", "model: {inputs: [difficulty]}", [5]string{"u", "problem_id", "k", "c", "t"}},
		"separator":        {"columns: {skill_separator: ';', " + required + "}", "", [5]string{"u", "problem_id", "k", "c", "t"}},
		"separator and id": {"columns: {skill_separator: ';', id: n, " + required + "}", "", [5]string{"u", "", "k", "c", "t"}},
		"import":           {"columns: {" + required + "}", "kind: import\nmodel: {kind: rekt}", [5]string{"u", "", "k", "c", "t"}},
		"preset":           {"preset: assistments2015, columns: {skill: k}", "", [5]string{"user_id", "", "k", "correct", "log_id"}},
		"wide":             {"layout: wide, columns: {student: u}", "", [5]string{"u", "$question", "$question", "$score", "$row"}},
	} {
		spec := parse(t, "name: a\ndata: {events: e.csv, "+c.data+"}\n"+c.more)
		got := spec.Data.Columns
		if diff := cmp.Diff(c.want, [5]string{got.Student, got.Item, got.Skill, got.Correct.Column, got.Time}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		text, err := spec.Text()
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(spec, parse(t, text)); diff != "" {
			t.Errorf("%s: the submitted text has other settings:\n%s", name, diff)
		}
	}
}

func TestWithoutAssumedItem_DropsOnlyTheDefault(t *testing.T) {
	t.Parallel()
	const required = "student: u, skill: k, correct: c, time: t"
	for name, c := range map[string]struct {
		columns, model string
		set            []string
		want           bool
	}{
		"omitted":          {required, "kind: rekt", nil, true},
		"default columns":  {"", "kind: rekt", nil, true},
		"named":            {required + ", item: problem_id", "kind: rekt", nil, false},
		"named by --set":   {required, "kind: rekt", []string{"data.columns.item=problem_id"}, false},
		"dkt":              {"", "kind: dkt", nil, false},
		"needed for lists": {required + ", skill_separator: ';'", "kind: rekt", nil, false},
	} {
		text := "name: a\ndata: {events: e.csv, columns: {" + c.columns + "}}\nmodel: {" + c.model + "}\n"
		spec, ok := jobfile.WithoutAssumedItem("job.yaml", []byte(text), c.set...)
		if ok != c.want || ok && spec.Data.Columns.Item != "" {
			t.Errorf("%s: got %t and item %q, want %t", name, ok, spec.Data.Columns.Item, c.want)
		}
	}
}
