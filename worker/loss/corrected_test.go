package loss_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
)

// storeRevisions returns an extraction that has stored the records.
func storeRevisions(t *testing.T, b lake.Blobs, records []dataplane.Event) *lake.Extraction {
	t.Helper()
	all := lake.NewEvents()
	all.Revises = true
	for _, e := range records {
		if err := all.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	r, err := all.Decide(t.Context(), t.TempDir(), decision.Policy{Moves: decision.MoveRows})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Events.Close()
	_, written, err := lake.WriteDataset(t.Context(), b, all, "mask")
	if err != nil {
		t.Fatal(err)
	}
	return &lake.Extraction{Written: written, MoveRule: decision.MoveRows, Moved: r.Moves.Answers, Omitted: r.Omitted}
}

func TestReadCorrected_HasMovedAndWithdrawnAnswers(t *testing.T) {
	b := lake.NewMemory()
	extraction := storeRevisions(t, b, []dataplane.Event{
		{Student: "a", ID: "3", Item: "q", Skill: "s", Time: 5, Updated: 1},
		{Student: "b", ID: "3", Item: "q", Skill: "s", Time: 5, Updated: 2},
		{Student: "a", ID: "2", Item: "q", Skill: "s", Time: 6, Updated: 1},
		{Student: "a", ID: "2", Item: "q", Time: 6, Updated: 2, State: decision.Excluded},
		{Student: "a", ID: "1", Item: "q", Time: 7, Updated: 1, State: decision.Moved},
		{Student: "a", ID: "4", Item: "q", Skill: "s", Time: 8, Updated: 1, State: decision.Hidden},
		{Student: "a", ID: "5", Item: "q", Time: 9, Updated: 1, State: decision.Excluded},
	})
	corrected, err := loss.ReadCorrected(t.Context(), b, t.TempDir(), extraction)
	if err != nil {
		t.Fatal(err)
	}
	var earlier []dataplane.Event
	for id := 1; id <= 5; id++ {
		earlier = append(earlier, dataplane.Event{Student: "a", ID: fmt.Sprint(id), Item: "q"})
	}
	want := slices.Clone(earlier[3:])
	if diff := cmp.Diff(want, corrected.Remove(earlier)); diff != "" {
		t.Errorf("uncorrected answers (-want +got):\n%s", diff)
	}
}
