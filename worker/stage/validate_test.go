package stage

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// An erasure deletes the last accepted dataset's profile. Validation must then run without it.
func TestValidate_RunsWithoutErasedProfile(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	s := importSettings()
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	log := b.put("user,problem,skill,correct,time\nann,p1,s1,1,1\nann,p2,s2,0,2\n")
	extracted, err := b.run(stagekind.Extract, wire.ExtractSettings{ImportSettings: s}, map[string]string{"events": log})
	if err != nil {
		t.Fatal(err)
	}
	r, err := b.run(stagekind.Validate, wire.ValidateSettings{Name: "g", Columns: s.Columns}, map[string]string{
		"extraction": extracted.Outputs["extraction"], "reference": wire.ErasedFile, "accepted": wire.ErasedFile,
	})
	if err != nil || r.Outputs["profile"] == "" {
		t.Errorf("outputs %v, %v", r.Outputs, err)
	}
}
