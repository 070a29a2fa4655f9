package extract

import (
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// joinedWarnings returns the warnings of an extraction, one per line.
func joinedWarnings(t *testing.T, r wire.TaskResult, err error) string {
	t.Helper()
	var out struct{ Dataset wire.ImportResult }
	if err != nil || json.Unmarshal(r.Result, &out) != nil {
		t.Fatalf("got %s, %v, want a dataset", r.Result, err)
	}
	return strings.Join(out.Dataset.Warnings, "\n")
}

func TestCheckMapping_WarnsOfImplausibleResults(t *testing.T) {
	t.Parallel()
	const head = "user,problem,skill,correct,time"
	const object = `{"user":"ann","problem":"a","skill":"s","correct":1,"tags":[{"x":1}],"meta":{"y":2},`
	for name, c := range map[string]struct{ text, want string }{
		"unused dates":      {head + ",done\nann,a,s,1,40,2025-01-07 09:00\nann,b,s,0,12,2025-01-07 09:01\n", `column "done"`},
		"unused Unix times": {head + ",logged_at\nann,a,s,1,40,1736240400\nann,b,s,0,12,1736240460\n", `column "logged_at"`},
		"dates in JSON":     {object + `"time":9,"done":"2025-01-07"}` + "\n" + object + `"time":4,"done":"2025-01-08"}`, `column "done"`},
		"large IDs":         {head + ",session\nann,a,s,1,1,1736240400\nann,b,s,0,2,1736240460\n", ""},
		"a student's date":  {head + ",since\nann,a,s,1,1,2025-01-07\nann,b,s,0,2,2025-01-07\n", ""},
		"times are dates":   {head + ",done\nann,a,s,1,2025-01-06,2025-01-07\nann,b,s,0,2025-01-07,2025-01-08\n", ""},

		"contradiction":        {head + "\nann,a,sets,1,5\nann,a,maps,0,5\n", "1 row contradicts"},
		"same skill":           {head + "\nann,a,sets,1,5\nann,a,sets,0,5\n", "1 row contradicts"},
		"a row for each skill": {head + "\nann,1,sets,1,5\nann,1,maps,1,5\nann,2,sets,0,6\nann,2,maps,0,6\n", ""},
		"numbers restart":      {longLog("ann,1,sets ann,2,sets ann,1,maps ann,2,maps"), "'skill + problem'"},

		"cut names":      {longLog("ann,a,gcd(x ann,b,y) ann,c,sets"), "2 of 3 skill names have unbalanced brackets"},
		"whole brackets": {head + "\nann,a,a) sets,1,1\nann,b,[0 to 1),1,2\nann,c,f(g[x]),1,3\n", ""},
	} {
		s := lakeSettings(t, importSettings().Columns)
		writeLakeFile(t, s, 0, c.text)
		r, _, err := newStageRunner(t).extractDir(s, "", "", "")
		got := joinedWarnings(t, r, err)
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") || strings.Contains(got, "\n") {
			t.Errorf("%s: got warnings %q, want %q", name, got, c.want)
		}
	}
}

func TestExtract_WarnsIfEarlierRulesCutBracketedSkills(t *testing.T) {
	t.Parallel()
	for skills, isCut := range map[string]bool{"[sum]~~[carry]": true, "[sum~~carry]": false} {
		b := newStageRunner(t)
		s := lakeSettings(t, importSettings().Columns)
		s.Columns.SkillSeparator = "~~"
		writeLakeFile(t, s, 0, longLog("ann,a,"+skills))
		first, plan, err := b.extractDirAs(identityRules-1, s, "", "", "")
		if err != nil {
			t.Fatal(err)
		}
		writeLakeFile(t, s, 1, longLog("ann,b,sum"))
		r, _, err := b.extractDir(s, first.Outputs["extraction"], plan, "")
		if got := joinedWarnings(t, r, err); strings.Contains(got, outdatedRulesWarning) != isCut {
			t.Errorf("%s: got warnings %q, want a warning about the rules: %t", skills, got, isCut)
		}
	}
}
