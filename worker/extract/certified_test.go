package extract

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// certifiedUpload extracts rows under the current version of the stage, by the rules of a certified level. 0 means no certificate.
func certifiedUpload(b *stageRunner, rows string, correct settings.Correct, level int) (wire.TaskResult, error) {
	s := wire.ExtractSettings{Name: "school", File: "log.csv", Columns: importSettings().Columns, CertifiedRules: extractVersionAt(level)}
	s.Columns.Correct = correct
	inputs := map[string]string{"events": b.put("user,problem,skill,correct,time,extra\n" + rows)}
	return b.runAs(extractVersionAt(wire.FeatureLevel), stagekind.Extract, s, inputs)
}

func TestExtract_ReadsByTheCertifiedRules(t *testing.T) {
	t.Parallel()
	const rows = "ann,p1,s,1,1,1\nann,p2,s,0,2,1\nbob,p1,s,1,3,1\nbob,p2,s,Inf,4,1\n"
	for level, want := range map[int]int64{featurelevel.MissingMarkers - 1: 4, featurelevel.MissingMarkers: 3} {
		b := newStageRunner(t)
		r, err := certifiedUpload(b, rows, settings.Correct{Column: "correct", Threshold: 1}, level)
		if err != nil {
			t.Fatalf("level %d: %v", level, err)
		}
		m, err := lake.ReadManifest(t.Context(), b.env.Blobs, r.Outputs["dataset"])
		if err != nil {
			t.Fatal(err)
		}
		if m.Events != want {
			t.Errorf("level %d: events = %d, want %d", level, m.Events, want)
		}
	}
}

func TestExtract_AcceptsTheAmbiguousRowsOfACertifiedTraining(t *testing.T) {
	t.Parallel()
	half := settings.Correct{Column: "correct", Threshold: 0.5}
	if _, err := certifiedUpload(newStageRunner(t), scoredRows(50, 100), half, 0); err == nil {
		t.Error("without a certificate: no error, want a refusal of the points")
	}
	if _, err := certifiedUpload(newStageRunner(t), scoredRows(50, 100), half, wire.FeatureLevel); err != nil {
		t.Errorf("with a certificate: error = %v, want none", err)
	}
}
