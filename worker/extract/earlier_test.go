package extract

import (
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// Events that an earlier release has read are kept even if the source no longer has them. Their
// names follow the current rules, and students keep their masked IDs.
func TestExtract_ContinuesExtractionOfEarlierRelease(t *testing.T) {
	b, first := openStoredSeries(t, "first-release-level-1") // it has read the row "7.0,p1,s1,1,1"
	e, err := lake.ReadExtraction(t.Context(), b.env.Blobs, first["extraction"])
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
	writeLakeFile(t, b.settings, 2, "user,problem,skill,correct,time\n7.0,p1,\u00e9,1,9\n")
	second, _, err := b.extractDir(b.settings, base, e.Plan, "")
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
