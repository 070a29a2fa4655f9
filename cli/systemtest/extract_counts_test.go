package systemtest

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

// extractCounts is a part of the result of an extraction.
type extractCounts struct{ Events, Read, Lost int }

func extractCountsOf(t *testing.T, j wire.JobView) (c extractCounts) {
	t.Helper()
	if err := json.Unmarshal(j.Result["dataset"], &c); err != nil {
		t.Fatalf("job %s is %s (%s): %v", j.ID, j.Status, j.Reason, err)
	}
	return c
}
