package extract

import (
	"testing"

	"cohort/dataplane/lake"
)

// After an erasure, a job with a history file reads the cleaned extraction instead of its upload, and continues no base.
func TestCheckOverwrite_AcceptsCleanedUploadWithoutBase(t *testing.T) {
	t.Parallel()
	rows := &reading{earlier: &lake.Extraction{}, plan: &lake.Plan{}}
	accepted, err := checkOverwrite(t.Context(), &config{}, outcome{rows: rows})
	if err != nil {
		t.Fatalf("error = %v, want none", err)
	}
	if len(accepted) != 0 {
		t.Errorf("accepted = %v, want none", accepted)
	}
}
