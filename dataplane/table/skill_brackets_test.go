package table_test

import (
	"strings"
	"testing"

	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// separatedSkills returns the skills of a cell, joined by bars.
func separatedSkills(cell, separator string, rules schema.Rules) string {
	c := tabletest.ColumnsOf("user", "", "skill", "correct", "time")
	c.SkillSeparator = separator
	m := table.NewMapper(c, mask.New(nil), table.Bounds{})
	m.Rules = rules
	m.Event(&schema.Values{schema.FieldStudent: "ann", schema.FieldSkill: cell, schema.FieldCorrect: "1", schema.FieldTime: "1"})
	return strings.Join(m.Skills(), "|")
}

func TestSkillSeparator_KeepsBracketsOfNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ cell, separator, want, earlier string }{
		{"[sum]~~[carry {tens}]", "~~", "sum|carry {tens}", "sum]|[carry {tens"},
		{"[carry {tens}]", "~~", "carry {tens}", "carry {tens"},
		{"area (disc);(a+b)(a-b)", ";", "area (disc)|(a+b)(a-b)", "area (disc)|(a+b)(a-b"},
		{"[0,1)", ";", "[0,1)", "0,1"},
		{"[sum; carry]", ";", "sum|carry", "sum|carry"},
		{"['a] b', '(c)']", ",", "a] b|(c)", "a] b|(c)"},
		{"['a'];['b']", ";", "a|b", "a']|['b"},
		{`c("a", "b")`, ",", "a|b", `c("a|b`},
		{"{}", ",", "", ""},
	} {
		if got := separatedSkills(c.cell, c.separator, schema.IdentityRules); got != c.want {
			t.Errorf("%s: got %q, want %q", c.cell, got, c.want)
		}
		if got := separatedSkills(c.cell, c.separator, schema.CheckedRules); got != c.earlier {
			t.Errorf("%s under the earlier rules: got %q, want %q", c.cell, got, c.earlier)
		}
	}
}

func FuzzSkillSeparator_DoesNotDependOnPosition(f *testing.F) {
	for _, seed := range []string{"[a]", "a (b)", "[a {b}]", "(a)(b)", "[[", "c(\"", "['a']", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		alone := separatedSkills(name, ";", 0)
		if alone == "" || strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' || r == ';' }) {
			return
		}
		if got, want := separatedSkills("x;"+name+";y", ";", 0), "x|"+alone+"|y"; got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	})
}
