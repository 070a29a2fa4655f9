package table_test

import (
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/tabletest"
)

func TestMapper_SplitsListLiteralIntoSkills(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`['sets', 'proofs']`:             `"sets""proofs"`,
		`["Br\u00fcche", "a\"b"]`:        `"Brüche""a\"b"`,
		`["it's", 'x']`:                  `"it's""x"`,
		`{sets,"long name"}`:             `"sets""long name"`,
		`('sets', 'proofs')`:             `"sets""proofs"`,
		`('sets',)`:                      `"sets"`,
		`c("sets", "proofs")`:            `"sets""proofs"`,
		`['sets' 'proofs']`:              `"sets""proofs"`,
		`[12 45]`:                        `"12""45"`,
		`[12, None]`:                     `"12"`,
		`[sets]`:                         `"sets"`,
		`(sets)`:                         `"(sets)"`,
		`f(x) = (x + 1)`:                 `"f(x) = (x + 1)"`,
		`c(x) and (y)`:                   `"c(x) and (y)"`,
		`[[1], [2]]`:                     `"[[1], [2]]"`,
		`['sets', 'proofs`:               `"['sets', 'proofs"`,
		"[1] sets":                       `"[1] sets"`,
		"sets and proofs":                `"sets and proofs"`,
		`['sets'] ['proofs']`:            `"['sets'] ['proofs']"`,
		`['linear  maps', "sets\u200b"]`: `"linear maps""sets"`,
	} {
		events, _, err := tabletest.ReadText(t, tabletest.Header+`1,u,i,"`+strings.ReplaceAll(text, `"`, `""`)+"\",1,1\n", tabletest.Columns())
		if got := tabletest.DescribeSkills(events); err != nil || got != want {
			t.Errorf("%s is %s, want %s; %v", text, got, want, err)
		}
	}
	whole := tabletest.Columns()
	whole.SkillSeparator = settings.OneSkill
	if events, _, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,\"[1, 2]\",1,1\n", whole); err != nil || tabletest.DescribeSkills(events) != `"[1, 2]"` {
		t.Errorf("lists that are kept: %s, %v", tabletest.DescribeSkills(events), err)
	}
	if _, stats, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,[],1,1\n2,u,i,k,1,1\n", tabletest.Columns()); err != nil || tabletest.DescribeDrops(stats) != "1 skill is empty at log.csv, row 2;" {
		t.Errorf("an empty list: %+v, %v", stats, err)
	}
}

func TestMapper_UsesConfiguredMissingValueMarkers(t *testing.T) {
	t.Parallel()
	text := tabletest.Header + "1,u,i,NA,1,1\n2,Null,i,k,1,2\n3,u,i,-,0,3\n"
	_, _, err := tabletest.ReadText(t, text, tabletest.Columns())
	if err == nil || !strings.Contains(err.Error(), `row 3, column "user": the student is empty: "Null" is read as a missing value; to read it as a name, set data.columns.missing: [""]`) {
		t.Errorf("%v", err)
	}
	for missing, want := range map[string]string{"": `"NA""k""-"`, "-": `"NA""k"`} {
		c := tabletest.Columns()
		c.Missing = []string{missing}
		if events, _, err := tabletest.ReadText(t, text, c); err != nil || tabletest.DescribeSkills(events) != want {
			t.Errorf("missing %q: %s, want %s; %v", missing, tabletest.DescribeSkills(events), want, err)
		}
	}
}

func TestMapper_EmptyAnswerErrorSuggestsDropSetting(t *testing.T) {
	t.Parallel()
	text := tabletest.Header + "1,u,i,k,,1\n2,u,i,k,1,2\n"
	if _, _, err := tabletest.ReadText(t, text, tabletest.Columns()); err == nil || !strings.Contains(err.Error(), `{column: right, drop: [""]}`) {
		t.Errorf("%v", err)
	}
	c := tabletest.Columns()
	c.Correct = settings.Correct{Column: "right", Drop: []string{""}}
	if events, _, err := tabletest.ReadText(t, text, c); err != nil || len(events) != 1 {
		t.Errorf("%v, %v", events, err)
	}
	if _, _, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,k,42,1\n", tabletest.Columns()); err == nil || !strings.Contains(err.Error(), "equals: COLUMN") {
		t.Errorf("%v", err)
	}
}
