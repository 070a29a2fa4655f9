package decode_test

import (
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// answersUnder returns the answers of a text under a version of the rules, or the error.
func answersUnder(t *testing.T, rules schema.Rules, text string, c settings.Columns) string {
	t.Helper()
	f := tabletest.TextFile("log.csv", text)
	f.Rules = rules
	answers, err := tabletest.ScanAnswers(t, f, c, func(m *table.Mapper) { m.Rules = rules })
	if err != nil {
		return err.Error()
	}
	return strings.Join(answers, " ")
}

func TestScanFile_ReadsRowsOfDifferentLengthsByPosition(t *testing.T) {
	t.Parallel()
	positions := tabletest.ColumnsOf("1", "", "2", "4", "3")
	const ragged = "ann,sets,11,1,x\nann,maps,12,0,x,y,z\nbo,sets,13,0\n"
	for name, c := range map[string]struct {
		rules      schema.Rules
		text, want string
		columns    settings.Columns
	}{
		"longer and shorter": {0, ragged, "ann||sets|true|- ann||maps|false|- bo||sets|false|-", positions},
		"earlier rules":      {schema.CheckedRules, ragged, "number of fields", positions},
		"too short":          {0, ragged + "bo,sets,14\n", "too few fields", positions},
		"unquoted comma":     {0, "ann,11,1,sets\nann,12,0,sets, maps\n", "number of fields", tabletest.ColumnsOf("1", "", "4", "3", "2")},
		"header":             {0, "u,s,t,c,more\n" + ragged, "set data.columns to positions", tabletest.ColumnsOf("u", "", "s", "c", "t")},
	} {
		if got := answersUnder(t, c.rules, c.text, c.columns); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestScanFile_ReadsMaximumPointsFromColumnNames(t *testing.T) {
	t.Parallel()
	const text = "user,Total (4.25 pts),Sets (0.25 pts),Maps [4 marks]\nann,1.25,0.25,1\n"
	const listed = "Sets (0.25 pts) + Maps [4 marks]"
	for name, c := range map[string]struct {
		rules     schema.Rules
		correct   string
		threshold float64
		want      string
	}{
		"detected":            {0, "$score", 0.5, "ann||Sets|true|- ann||Maps|false|-"},
		"listed":              {0, listed, 1, "ann||Sets (0.25 pts)|true|- ann||Maps [4 marks]|false|-"},
		"listed, earlier":     {schema.CheckedRules, listed, 1, "ann||Sets (0.25 pts)|false|- ann||Maps [4 marks]|true|-"},
		"threshold in points": {0, "Total (4.25 pts) + Maps [4 marks]", 1.25, "ann||Total (4.25 pts)|true|- ann||Maps [4 marks]|false|-"},
	} {
		columns := tabletest.ColumnsOf("user", "", "$question", c.correct, "$row")
		columns.Correct.Threshold = c.threshold
		if got := answersUnder(t, c.rules, text, columns); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
