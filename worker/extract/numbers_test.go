package extract

import (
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

// The names 31.0 and 31 are merged only as long as the log has no name such as 31.5. If a later increment adds one, the
// merged names must be separated again.
func TestExtract_MergesNumericNamesLikeFullExtraction(t *testing.T) {
	t.Parallel()
	b, dir := newStageRunner(t), t.TempDir()
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn, s.MaskKey = "", "", "", ""
	base, last := "", ""
	for _, day := range []struct {
		name, rows string
		skills     []string
	}{
		{"a.csv", "ann,p1,31.0,1,1\nann,p2,8.0,0,2\n", []string{"8", "31"}},
		{"b.csv", "ann,p1,31,0,3\nbob,p1,NA,0,3\n", []string{"8", "31"}},
		{"c.csv", "bob,p1,31.5,1,4\n", []string{"31", "8.0", "31.0", "31.5"}},
		{"d.csv", "bob,p1,8,1,5\n", []string{"8", "31", "8.0", "31.0", "31.5"}},
	} {
		if err := os.WriteFile(filepath.Join(dir, day.name), []byte("user,problem,skill,correct,time\n"+day.rows), 0o600); err != nil {
			t.Fatal(err)
		}
		more, plan, err := b.extractDir(s, base, last, "")
		if err != nil {
			t.Fatal(err)
		}
		full, _, err := b.extractDir(s, "", "", "")
		if err != nil {
			t.Fatal(err)
		}
		if more.Outputs["dataset"] != full.Outputs["dataset"] {
			t.Errorf("%s: by increments %v, in full %v", day.name, more.Outputs, full.Outputs)
		}
		m, err := lake.ReadManifest(t.Context(), b.env.Blobs, more.Outputs["dataset"])
		if err != nil || !slices.Equal(m.Skills, day.skills) {
			t.Errorf("%s: skills %q, %v; want %q", day.name, m.Skills, err, day.skills)
		}
		base, last = more.Outputs["extraction"], plan
	}
}

// A reproduction locates a changed row even if the dataset stores the row's skill 8.0 under the name 8.
func TestCompare_LocatesChangedRowWithMergedNumericName(t *testing.T) {
	t.Parallel()
	b, path := newStageRunner(t), filepath.Join(t.TempDir(), "a.csv")
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: filepath.Dir(path)}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn, s.MaskKey = "", "", "", ""
	write := func(answer string) {
		t.Helper()
		text := "user,problem,skill,correct,time\nann,p1,31,1,1\nann,p2,8.0," + answer + ",2\n"
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("1")
	first, _, err := b.extractDir(s, "", "", "")
	if err != nil {
		t.Fatal(err)
	}
	again := func() wire.TaskResult {
		t.Helper()
		r, err := b.run(stagekind.Extract, s, map[string]string{"recorded": first.Outputs["extraction"]})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	if r := again(); r.Outputs["difference"] != "" || r.Outputs["dataset"] != first.Outputs["dataset"] {
		t.Errorf("the same file gives %v, then %v", first.Outputs, r.Outputs)
	}
	write("0")
	text, err := lake.Read(t.Context(), b.env.Blobs, again().Outputs["difference"])
	if err != nil || !strings.Contains(string(text), `a.csv, row 3, column "correct"`) {
		t.Errorf("%s, %v", text, err)
	}
}

// A run's bounds are dates, so they cannot be compared with times that only order the answers.
func TestValidate_TimeRangeRequiresTimestamps(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	columns := jobfile.Columns{Student: "user", Skill: "skill", Correct: jobfile.Correct{Column: "correct"}, Time: "time"}
	for name, c := range map[string]struct {
		times, unit string
		known       bool
	}{
		"order":        {"1,2,3", "", false},
		"milliseconds": {"1767225600000,1767312000000,1767398400000", "", true},
		"a wrong unit": {"1767225600000,1767312000000,1767398400000", "s", false},
		"one damaged":  {"0,2026-01-02,2026-01-03", "", true},
	} {
		columns.TimeUnit = c.unit
		text := "user,skill,correct,time\n"
		for at := range strings.SplitSeq(c.times, ",") {
			text += "ann,sets,1," + at + "\n"
		}
		extracted, err := b.run(stagekind.Extract, wire.ExtractSettings{ImportSettings: wire.ImportSettings{Name: "g", File: "g.csv", Columns: columns}},
			map[string]string{"events": b.put(text)})
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []wire.ValidateSettings{{From: 1_767_300_000_000_000}, {To: 1_767_380_000_000_000}} {
			s.Name, s.Columns = "g", columns
			_, err = b.run(stagekind.Validate, s, extracted.Outputs)
			if out := err != nil && strings.Contains(err.Error(), "data.columns.time_unit"); out == c.known || c.known && err != nil {
				t.Errorf("%s, from %d to %d: %v", name, s.From, s.To, err)
			}
		}
	}
}
