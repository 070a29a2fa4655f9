package evaluate

import (
	"encoding/json"
	"testing"

	"cohort/dataplane/lake"
)

func TestHasOnlyAttempts_IsFalseForExportsAndOtherSources(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		plan            string
		hasExport, want bool
	}{
		{`{"version":1,"segments":[]}`, false, true},
		{`{"version":1,"segments":[]}`, true, false},
		{`{"version":1,"files":[]}`, false, false},
	} {
		blobs := lake.NewMemory()
		plan, err := lake.WritePlan(t.Context(), blobs, &lake.Plan{Source: json.RawMessage(c.plan)})
		if err != nil {
			t.Fatal(err)
		}
		extraction, err := lake.WriteExtraction(t.Context(), blobs, &lake.Extraction{Plan: plan, Dataset: plan, JoinsByIdentity: c.hasExport})
		if got := hasOnlyAttempts(t.Context(), blobs, extraction); err != nil || got != c.want {
			t.Errorf("%+v: got %t, %v", c, got, err)
		}
	}
}
