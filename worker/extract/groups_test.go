package extract

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

func groupSettings() wire.ImportSettings {
	s := importSettings()
	s.FoldFile, s.Columns.Groups = "", []string{"school", "grade"}
	return s
}

// expectGroups checks the group values of a dataset. want has them by unmasked student ID.
func (b *stageRunner) expectGroups(dataset string, want map[string][]string) {
	b.t.Helper()
	got, err := lake.ReadStudentGroups(b.t.Context(), b.env.Blobs, dataset, func(string) bool { return true })
	if err != nil {
		b.t.Fatal(err)
	}
	masked := map[string][]string{}
	for student, values := range want {
		masked[mask.New([]byte(mask.DefaultKey)).Mask(student)] = values
	}
	if d := cmp.Diff(masked, got.Values); d != "" {
		b.t.Error(d)
	}
}

func TestImport_NormalizesGroupValues(t *testing.T) {
	t.Parallel()
	for file, text := range map[string]string{
		"events.csv": "user,problem,skill,correct,time,School,grade\nann,p1,s1,1,1, North  End ,7.0\nbob,p1,s1,0,1,NA,8\n",
		"events.jsonl": `{"user":"ann","problem":"p1","skill":"s1","correct":1,"time":1,"school":"North End","grade":7}` + "\n" +
			`{"user":"bob","problem":"p1","skill":"s1","correct":0,"time":1,"grade":"8"}` + "\n",
	} {
		b, s := newStageRunner(t), groupSettings()
		s.File = file
		r, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(text)})
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		b.expectGroups(r.Outputs["dataset"], map[string][]string{"ann": {"North End", "7"}, "bob": {"", "8"}})
	}
}

func TestImport_ReportsAbsentGroupColumn(t *testing.T) {
	t.Parallel()
	b, s := newStageRunner(t), groupSettings()
	if _, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(events)}); err == nil || !strings.Contains(err.Error(), "columns.groups[0]") {
		t.Errorf("CSV: got %v, want an error about columns.groups[0]", err)
	}
	s.File = "events.jsonl"
	r, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(`{"user":"ann","problem":"p","skill":"s","correct":1,"time":1,"grade":7}`)})
	if err != nil {
		t.Fatal(err)
	}
	var result struct{ Dataset wire.ImportResult }
	if err := json.Unmarshal(r.Result, &result); err != nil {
		t.Fatal(err)
	}
	if w := result.Dataset.Warnings; len(w) != 1 || !strings.Contains(w[0], `"school"`) {
		t.Errorf("JSON: got the warnings %q, want one about the column school", w)
	}
}

func TestExtract_KeepsGroupsAcrossIncrements(t *testing.T) {
	t.Parallel()
	b, dir := newStageRunner(t), t.TempDir()
	s := wire.ExtractSettings{ImportSettings: groupSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	var last wire.TaskResult
	var plan string
	for _, file := range [][2]string{
		{"a.csv", "ann,p1,s1,1,1,north,7\nbob,p1,s1,0,1,south,7\n"},
		{"b.csv", "ann,p2,s1,0,2,,8\nann,p3,s1,1,9,east,9\n"},
	} {
		err := os.WriteFile(filepath.Join(dir, file[0]), []byte("user,problem,skill,correct,time,school,grade\n"+file[1]), 0o644)
		if err != nil {
			t.Fatal(err)
		}
		if last, plan, err = b.extractDir(s, last.Outputs["extraction"], plan, ""); err != nil {
			t.Fatal(err)
		}
	}
	b.expectGroups(last.Outputs["dataset"], map[string][]string{"ann": {"east", "9"}, "bob": {"south", "7"}})
	if full, _, err := b.extractDir(s, "", "", ""); err != nil || full.Outputs["dataset"] != last.Outputs["dataset"] {
		t.Errorf("a full extraction gives %v, %v; want the dataset of %v", full.Outputs, err, last.Outputs)
	}
}
