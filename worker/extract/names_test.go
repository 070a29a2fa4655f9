package extract

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

const namesHeader = "user,problem,skill,correct,time\n"

func TestImport_DetectsSkillListsWithoutSeparatorSetting(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	for separator, rows := range map[string]string{
		";": "ann,p1,sets; maps,1,1\nann,p2,maps;sets,0,2\n", "|": "ann,p1,sets|maps,1,1\nann,p2,maps|sets,0,2\n",
	} {
		in := map[string]string{"events": b.put(namesHeader + rows)}
		if _, err := b.run(stagekind.Import, importSettings(), in); err == nil || !strings.Contains(err.Error(), "skill_separator to \""+separator+"\"") {
			t.Errorf("%q: %v", rows, err)
		}
		s := importSettings()
		s.Columns.SkillSeparator = separator
		if r, err := b.run(stagekind.Import, s, in); err != nil || r.Dataset.Events != 4 || r.Dataset.Skills != 2 {
			t.Errorf("%q: %+v, %v", rows, r.Dataset, err)
		}
	}
	ordinary := b.put(namesHeader + "ann,p1,sets; maps,1,1\nann,p2,sets,0,2\nann,p3,maps,0,3\n")
	r, err := b.run(stagekind.Import, importSettings(), map[string]string{"events": ordinary})
	if err != nil || r.Dataset.Skills != 3 || !strings.Contains(string(r.Result), "skill_separator") {
		t.Errorf("%+v, %s, %v", r.Dataset, r.Result, err)
	}
	for names, lists := range map[string]bool{"sets, maps/maps, sums": true, "sets, maps/maps": true, "sums, small/sums, large": false, "sets/maps": false} {
		if w := (plausibility{}).warnOfSkillLists(strings.Split(names, "/")); w != "" != lists {
			t.Errorf("%s: %q", names, w)
		}
	}
}

func TestImport_ReportsValuesTreatedAsMissing(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	r, err := b.run(stagekind.Import, importSettings(), map[string]string{"events": b.put(namesHeader + "ann,p1,NA,1,1\nann,p2,sets,0,2\n")})
	if err != nil {
		t.Fatal(err)
	}
	var out struct{ Dataset wire.ImportResult }
	if err := json.Unmarshal(r.Result, &out); err != nil || len(out.Dataset.Warnings) != 1 || !strings.Contains(out.Dataset.Warnings[0], `"NA" is read as a missing value; to read it as a name, set data.columns.missing: [""]`) {
		t.Errorf("%s, %v", r.Result, err)
	}
	for rows, want := range map[string]string{
		"ann,p1,,1,1\nann,p2,,0,2\n":     "events.csv: no events: all 2 rows were left out: skill is empty",
		"ann,p1,NA,1,1\nann,p2,NA,0,2\n": `all 2 rows were left out: skill is empty; "NA" is read as`,
		"":                               "events.csv: no events",
	} {
		if _, err := b.run(stagekind.Import, importSettings(), map[string]string{"events": b.put(namesHeader + rows)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", rows, err)
		}
	}
}

// An incremental extraction keeps the rules for student IDs and skills with which its dataset was started.
func TestExtract_KeepsOriginalIDRulesOfDataset(t *testing.T) {
	t.Parallel()
	b, dir := newStageRunner(t), t.TempDir()
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn, s.MaskKey = "", "", "", ""
	write := func(name, rows string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(namesHeader+rows), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	check := func(r wire.TaskResult, err error, students int64, skills ...string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		m, err := lake.ReadManifest(t.Context(), b.env.Blobs, r.Outputs["dataset"])
		if err != nil || m.Students != students || !slices.Equal(m.Skills, skills) {
			t.Errorf("%d students, skills %q, want %d, %q; %v", m.Students, m.Skills, students, skills, err)
		}
	}
	write("a.csv", "ann  lee,p1,sets\u200b,1,1\nann lee,p2,sets,0,2\n")
	begun, plan, err := b.extractDirAs(timeRules-1, s, "", "", "")
	check(begun, err, 2, "sets")
	write("b.csv", "ann  lee,p1,\"['maps']\",1,3\n")
	more, _, err := b.extractDir(s, begun.Outputs["extraction"], plan, "")
	check(more, err, 2, "sets", "['maps']")
	fresh, _, err := b.extractDir(s, "", "", "")
	check(fresh, err, 1, "maps", "sets")
}
