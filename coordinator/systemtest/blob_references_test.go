package systemtest

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/ops/retention"
	"cohort/dataplane/lake"
	"cohort/dkt/simulate"
)

// blobrefs.List follows the declared blob references, while retention.Needed scans for hashes. Both must find the same
// blobs, because backup checks and scrubbing would miss a blob that only the scan finds.
func TestBlobReferences_MatchRetentionScan(t *testing.T) {
	t.Parallel()
	h := newTrainer(t)
	for seed := range uint32(2) {
		var events strings.Builder
		if _, err := simulate.WriteCSV(&events, simulate.Config{Students: 60, Skills: 4, Answers: 10, Seed: seed}); err != nil {
			t.Fatal(err)
		}
		h.run(events.String())
	}
	blobs := h.api.Blobs(lake.ErrNotFound)
	v := h.node.State().Read()
	scanned, err := retention.Needed(t.Context(), v, blobs, func(hash string) bool {
		exists, err := blobs.Has(t.Context(), hash)
		return exists && err == nil
	})
	if err != nil {
		t.Fatal(err)
	}
	list, err := blobrefs.List(t.Context(), v, blobs.Get)
	if err != nil {
		t.Fatal(err)
	}
	declared := map[string]bool{}
	for _, b := range list {
		declared[b.Hash] = true
	}
	if d := cmp.Diff(scanned, declared); d != "" || len(declared) < 30 {
		t.Errorf("%d blobs are declared; only scanned (-) and only declared (+):\n%s", len(declared), d)
	}
}
