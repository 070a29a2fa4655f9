package extract

import (
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// Events that an earlier release has read are kept even if the source no longer has them. Their
// names follow the current rules, and students keep their masked IDs.
func TestExtract_ContinuesExtractionOfEarlierRelease(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	dir := t.TempDir()
	write := func(name, rows string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("user,problem,skill,correct,time\n"+rows), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	write("a.csv", "7.0,p1,s1,1,1\n")
	first, plan, err := b.extractDirAs(1, s, "", "", "")
	if err != nil {
		t.Fatal(err)
	}
	e, err := lake.ReadExtraction(t.Context(), b.env.Blobs, first.Outputs["extraction"])
	if err != nil || e.Rules != 0 {
		t.Fatalf("%+v, %v", e, err)
	}
	// Build the dataset as that release stored it: NA is a skill, and one name has two Unicode forms.
	var student string
	if err := lake.ReadEvents(t.Context(), b.env.Blobs, e.Dataset, func(v dataplane.Event) error { student = v.Student; return nil }); err != nil {
		t.Fatal(err)
	}
	old := lake.NewEvents()
	for k, skill := range []string{"s1", "NA", "e\u0301", "\u00e9"} {
		if err := old.Add(dataplane.Event{Student: student, Time: int64(k), Item: "NULL", Skill: skill}); err != nil {
			t.Fatal(err)
		}
	}
	made, err := lake.ReadManifest(t.Context(), b.env.Blobs, e.Dataset)
	if err != nil {
		t.Fatal(err)
	}
	m, id, err := lake.WriteDataset(t.Context(), b.env.Blobs, old, made.Mask)
	if err != nil {
		t.Fatal(err)
	}
	e.Dataset, e.Rows, e.Kept = id, m.Events, m.Events
	base, err := lake.WriteExtraction(t.Context(), b.env.Blobs, e)
	if err != nil {
		t.Fatal(err)
	}
	write("b.csv", "7.0,p1,\u00e9,1,9\n")
	second, _, err := b.extractDirAs(2, s, base, plan, "")
	if err != nil {
		t.Fatal(err)
	}
	e, err = lake.ReadExtraction(t.Context(), b.env.Blobs, second.Outputs["extraction"])
	if err != nil || e.Rules != 0 || e.Kept != 4 || e.Dropped[0].Rows != 1 {
		t.Errorf("%+v, %v", e, err)
	}
	m, err = lake.ReadManifest(t.Context(), b.env.Blobs, second.Outputs["dataset"])
	if err != nil || m.Events != 4 || m.Students != 1 || len(m.Skills) != 2 {
		t.Errorf("%+v, %v", m, err)
	}
}
