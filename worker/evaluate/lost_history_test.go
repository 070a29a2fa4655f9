package evaluate

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
)

// erasedID is the masked ID of the only erased student.
type erasedID string

func (erasedID) Has(string) bool { return false }

func (id erasedID) FindMasked(_, masked string) string {
	if masked == string(id) {
		return "record"
	}
	return ""
}

func TestLossCounter_CountsOnlyMissingAnswers(t *testing.T) {
	t.Parallel()
	type events = []dataplane.Event
	for name, c := range map[string]struct {
		change func(events) events // of three students with 40 answers each; the first student is erased
		want   wire.LostHistory
	}{
		"an erasure":        {func(all events) events { return all[40:] }, wire.LostHistory{}},
		"a missing student": {func(all events) events { return all[:80] }, wire.LostHistory{Students: 1, Answers: 40}},
		"an earlier end":    {func(all events) events { return all[:115] }, wire.LostHistory{Students: 1, Answers: 5}},
		"a moving range": {func(all events) events {
			all[40].Time = logEnd + logDay
			return all
		}, wire.LostHistory{Students: 1, Answers: 1}},
		"a correction": {func(all events) events {
			all[50].Correct = !all[50].Correct
			return all
		}, wire.LostHistory{}},
		"other times": {func(all events) events {
			for k := range all {
				all[k].Time += logDay
			}
			return all
		}, wire.LostHistory{}},
	} {
		r := newRound(t, 1, nil)
		erased := func(context.Context) (dataplane.Forgotten, error) { return erasedID(fmt.Sprintf("%032x", 0)), nil }
		counter := loss.Counter{Blobs: r.blobs, Erased: erased}
		lost, err := counter.Count(t.Context(), storeLog(r, timedLog(3, byAbility)), storeLog(r, c.change(timedLog(3, byAbility))))
		if err != nil || lost != c.want {
			t.Errorf("%s: got %+v, %v; want %+v", name, lost, err, c.want)
		}
	}
}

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
