package extract

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// extractDir extracts a directory. base is the previous extraction, and last is its plan. committed is a plan that
// an earlier attempt has committed. It returns the plan that the stage commits.
func (b *stageRunner) extractDir(s wire.ExtractSettings, base, last, committed string) (r wire.TaskResult, plan string, err error) {
	b.t.Helper()
	return b.extractDirAs(stagekind.VersionAt(stagekind.Extract, wire.FeatureLevel), s, base, last, committed)
}

// extractDirAs is like extractDir for a given version of the stage.
func (b *stageRunner) extractDirAs(code int, s wire.ExtractSettings, base, last, committed string) (r wire.TaskResult, plan string, err error) {
	b.t.Helper()
	b.env.Commit = func(_ context.Context, made string) (string, bool, error) {
		plan = made
		return made, made == last, nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		b.t.Fatal(err)
	}
	r, err = allTasks().Run(b.t.Context(), b.env, wire.Assignment{
		Task: wire.Task{ID: "job/extract/0", Attempt: 1}, At: 1_769_904_000_000, Level: wire.FeatureLevel, Stored: storedWith(base, text),
		Stage: wire.Stage{Job: "job", Name: "extract", Kind: stagekind.Extract, Settings: text, Plan: committed, Code: code},
	})
	return r, plan, err
}

func TestExtract_ReadsOnlyPlannedData(t *testing.T) {
	t.Setenv("SCHOOL_KEY", "one")
	b := newStageRunner(t)
	dir := t.TempDir()
	day := func(name, rows string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("user,problem,skill,correct,time\n"+rows), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn, s.MaskKey = "", "", "", "env:SCHOOL_KEY"
	day("a.csv", "ann,p1,s1,1,1\nann,p2,s2,maybe,2\n")
	first, plan, err := b.extractDir(s, "", "", "")
	if err != nil {
		t.Fatal(err)
	}
	day("b.csv", "bob,p1,s1,1,3\n")
	// A second attempt follows the first attempt's plan, and ignores the new file.
	again, made, err := b.extractDir(s, "", "", plan)
	if err != nil || made != "" || again.Outputs["extraction"] != first.Outputs["extraction"] {
		t.Errorf("the second attempt made %v and plan %q: %v", again.Outputs, made, err)
	}
	second, next, err := b.extractDir(s, first.Outputs["extraction"], plan, "")
	if err != nil || next == plan {
		t.Fatalf("plan %q, %v", next, err)
	}
	e, err := lake.ReadExtraction(t.Context(), b.env.Blobs, second.Outputs["extraction"])
	if err != nil || e.Rows != 3 || e.Kept != 2 || e.Rejected != 1 || len(e.Rejects) != 1 || e.Base != first.Outputs["extraction"] {
		t.Errorf("%+v, %v", e, err)
	}
	full, _, err := b.extractDir(s, "", "", "")
	if err != nil || full.Outputs["dataset"] != second.Outputs["dataset"] || full.Outputs["dataset"] == first.Outputs["dataset"] {
		t.Errorf("in full %v, by increments %v: %v", full.Outputs, second.Outputs, err)
	}
	if _, same, err := b.extractDir(s, second.Outputs["extraction"], next, ""); !errors.Is(err, ErrReused) || same != next {
		t.Errorf("with nothing new: plan %q, %v", same, err)
	}
	t.Setenv("SCHOOL_KEY", "two")
	day("c.csv", "cy,p1,s1,1,4\n")
	var fault *dataplane.InputError
	if _, _, err := b.extractDir(s, second.Outputs["extraction"], next, ""); !errors.As(err, &fault) || !strings.Contains(err.Error(), "mask key env:SCHOOL_KEY") {
		t.Errorf("another key: %v", err)
	}
}
