package extract

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// lakeSettings returns the settings that extract a new directory.
func lakeSettings(t *testing.T, c settings.Columns) wire.ExtractSettings {
	t.Helper()
	return wire.ExtractSettings{
		ImportSettings: wire.ImportSettings{Name: "school", Columns: c},
		Source:         jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: t.TempDir()}},
	}
}

func writeLakeFile(t *testing.T, s wire.ExtractSettings, number int, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.Source.Lake.URL, fmt.Sprintf("part%d.csv", number)), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// longLog returns a log with one row for each "student,item,skill" in rows.
func longLog(rows string) string {
	var text strings.Builder
	for k, row := range strings.Fields(rows) {
		fmt.Fprintf(&text, "%s,%d,%d\n", row, k%2, k+1)
	}
	return namesHeader + text.String()
}

func TestCheckPlausibility_WarnsOnlyOfImplausibleLogs(t *testing.T) {
	t.Parallel()
	long := importSettings().Columns
	wide := func(student, item string) settings.Columns {
		c := settings.WideColumns()
		c.Student, c.Item = student, item
		return c
	}
	const (
		quiz   = "email,Q1,Q2\nann,1,0\nbob,0,1\n"
		canvas = "email,701: a,1,702: b,1\nann,x,1,y,0\nbob,x,0,y,1\n"
		rows   = ",701: a,1,702: b,1\n1,x,1,y,0\n2,x,0,y,1\n"
	)
	day := longLog("1,1,sets 1,2,maps 2,1,sets 2,2,maps")
	for name, c := range map[string]struct {
		columns settings.Columns
		files   []string
		want    string // substring of the only warning; empty if no warning is expected
	}{
		"placeholder":        {long, []string{longLog("ann,a,s ann,b,s Guest,a,s guest,b,s")}, `2 answers have a placeholder such as "guest"`},
		"numbered guests":    {long, []string{longLog("guest1,a,s guest1,b,s guest2,a,s")}, ""},
		"visitors are 0":     {long, []string{longLog("0,a,s 0,b,s 0,c,s 7,a,s")}, `"0"`},
		"student 0":          {long, []string{longLog("0,a,s 0,b,s 1,a,s")}, ""},
		"one student":        {long, []string{longLog(strings.Repeat("ann,a,s ", minSoleStudent))}, "one student"},
		"new in every row":   {long, []string{longLog("r1,a,s r2,a,s r3,a,s r4,a,s r5,a,s")}, "5 answers belong to 5 students"},
		"case of students":   {long, []string{longLog("ann,a,s Ann,b,s ann,c,s")}, "1 student IDs"},
		"response numbers":   {wide("ID", "$question"), []string{"ID" + rows, "ID" + rows}, "'$file + ID'"},
		"class list numbers": {wide("Student No", "$question"), []string{"Student No" + rows, "Student No" + rows}, ""},
		"daily files":        {long, []string{day, day}, ""},

		"quizzes":          {wide("email", "$question"), []string{quiz, quiz}, "--item '$file + $question' --skill '$file + $question'"},
		"quizzes, no item": {wide("email", ""), []string{quiz, quiz}, "pass --skill '$file + $question' ("},
		"one quiz":         {wide("email", "$question"), []string{quiz}, ""},
		"question ids":     {wide("email", "$question"), []string{canvas, canvas}, ""},
		"long quizzes":     {long, []string{day, longLog("1,1,area 1,2,angles")}, "--item '$file + problem' ("},

		"skill spellings": {long, []string{longLog("ann,a,Area ann,b,area. ann,c,sets")}, `"Area" and "area."`},
		"item spellings":  {long, []string{longLog("ann,Qa,s ann,qa,s")}, "merge_spellings: [item]"},
		"symbols":         {long, []string{longLog("ann,1.1,C ann,11,C++ ann,x+1,C# ann,x-1,C")}, ""},
	} {
		s := lakeSettings(t, c.columns)
		for k, text := range c.files {
			writeLakeFile(t, s, k, text)
		}
		r, _, err := newStageRunner(t).extractDir(s, "", "", "")
		var out struct{ Dataset wire.ImportResult }
		if err != nil || json.Unmarshal(r.Result, &out) != nil {
			t.Fatalf("%s: %s, %v", name, r.Result, err)
		}
		got := out.Dataset.Warnings
		if all := strings.Join(got, "\n"); len(got) != min(len(c.want), 1) || !strings.Contains(all, c.want) || strings.Contains(all, "ann") || strings.Contains(all, "part0") {
			t.Errorf("%s: got warnings %q, want %q", name, got, c.want)
		}
	}
}

func TestMergeSpellings_IncrementsEqualAFullRun(t *testing.T) {
	t.Parallel()
	b, s := newStageRunner(t), lakeSettings(t, importSettings().Columns)
	s.Columns.MergeSpellings = []string{settings.MergeSkill, settings.MergeItem}
	var more wire.TaskResult
	var plan string
	var err error
	for k, rows := range []string{"ann,Qa,Area ann,qb,None. ann,qb,C++", "bob,qa,area. bob,QB,c"} {
		writeLakeFile(t, s, k, longLog(rows))
		if more, plan, err = b.extractDir(s, more.Outputs["extraction"], plan, ""); err != nil {
			t.Fatal(err)
		}
	}
	clean := lakeSettings(t, importSettings().Columns)
	writeLakeFile(t, clean, 0, longLog("ann,qa,area ann,qb, ann,qb,c++"))
	writeLakeFile(t, clean, 1, longLog("bob,qa,area bob,qb,c"))
	for _, s := range []wire.ExtractSettings{s, clean} {
		if full, _, err := b.extractDir(s, "", "", ""); err != nil || full.Outputs["dataset"] != more.Outputs["dataset"] {
			t.Errorf("got %v, %v; want the dataset of %v", full.Outputs, err, more.Outputs)
		}
	}
	m, err := lake.ReadManifest(t.Context(), b.env.Blobs, more.Outputs["dataset"])
	if want := []string{"c", "c++", "area"}; err != nil || !slices.Equal(m.Skills, want) {
		t.Errorf("got %+v, %v; want the skills %q", m, err, want)
	}
}
