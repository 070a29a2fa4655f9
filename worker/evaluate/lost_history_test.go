package evaluate

import (
	"context"
	"encoding/json"
	"io"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
	"cohort/worker/task"
	"cohort/worker/team/teamtest"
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

// countingBlobs counts the reads of each blob.
type countingBlobs struct {
	lake.Blobs

	mu    sync.Mutex
	reads map[string]int
}

func (c *countingBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	c.mu.Lock()
	c.reads[hash]++
	c.mu.Unlock()
	return c.Blobs.Get(ctx, hash)
}

func countReads(env task.Env) (task.Env, *countingBlobs) {
	blobs := &countingBlobs{Blobs: env.Blobs, reads: map[string]int{}}
	env.Blobs = blobs
	return env, blobs
}

func TestEvaluate_CountsLostAnswersOnceInAnyTeam(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	events := timedLog(30, byAbility)
	production := runTimed(r, events, dktModel, nil)
	run := runTimed(r, events[:len(events)-45], dktModel, production)
	want := run["evaluate"]
	if diff := cmp.Diff(&wire.LostHistory{Students: 2, Answers: 45}, want.Evaluation.LostHistory); diff != "" {
		t.Errorf("lost history (-want +got):\n%s", diff)
	}
	served, err := lake.ReadManifest(t.Context(), r.blobs, production["validate"].Outputs["dataset"])
	if err != nil {
		t.Fatal(err)
	}
	changed := served.Parts[dataplane.StudentShard(events[len(events)-1].Student, dataplane.Parts)].Hash

	a := run.assign(r, timedStage(r, dktModel, stagekind.Evaluate), production)
	for _, members := range []int{1, 3} {
		env, blobs := countReads(timedEnv(r))
		got, err := teamtest.StartTeam(t, members, env, a, Evaluate).Finish()
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%d members: error %v (-alone +together):\n%s", members, err, diff)
		}
		if reads := blobs.reads[changed]; reads != 1 {
			t.Errorf("%d members read a changed part of production's dataset %d times, want once", members, reads)
		}
	}
}

func TestEvaluate_DoesNotCountWithdrawnAnswersAsLost(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	events := timedLog(30, byAbility)
	production := runTimed(r, events, dktModel, nil)
	run := runTimed(r, events[:len(events)-45], dktModel, production)
	records := lake.NewEvents()
	defer records.Close()
	for _, e := range events[len(events)-40:] {
		if err := records.Add(decision.NewMarker(&e, decision.Withdrawn)); err != nil {
			t.Fatal(err)
		}
	}
	_, written, err := lake.WriteDataset(t.Context(), r.blobs, records, "")
	if err != nil {
		t.Fatal(err)
	}
	x := &lake.Extraction{Dataset: run["validate"].Outputs["dataset"], Written: written, Omitted: decision.Omitted{Markers: 40}}
	a := run.assign(r, timedStage(r, dktModel, stagekind.Evaluate), production)
	if a.Stage.Inputs["extraction"], err = lake.WriteExtraction(t.Context(), r.blobs, x); err != nil {
		t.Fatal(err)
	}

	got, err := Evaluate(t.Context(), timedEnv(r), a)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&wire.LostHistory{Students: 1, Answers: 5}, got.Evaluation.LostHistory); diff != "" {
		t.Errorf("lost history (-want +got):\n%s", diff)
	}
}

func TestEvaluate_ReusesTheValidationsCountOnlyForTheSameDatasets(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	events := timedLog(30, byAbility)
	production := runTimed(r, events[:len(events)-45], dktModel, nil)
	run := runTimed(r, events, dktModel, production)
	old := production["validate"].Outputs["dataset"]
	dataset := run["validate"].Outputs["dataset"]
	served, err := lake.ReadManifest(t.Context(), r.blobs, old)
	if err != nil {
		t.Fatal(err)
	}
	changed := served.Parts[dataplane.StudentShard(events[len(events)-46].Student, dataplane.Parts)].Hash
	reads := map[string]int{}
	for _, noted := range []string{old, "another"} {
		a := run.assign(r, timedStage(r, dktModel, stagekind.Evaluate), production)
		a.Stage.Inputs[loss.NoteFile] = lake.Hash(loss.Note(noted, dataset))
		env, blobs := countReads(timedEnv(r))
		got, err := Evaluate(t.Context(), env, a)
		if diff := cmp.Diff(run["evaluate"], got); err != nil || diff != "" {
			t.Errorf("note on dataset %s: error %v (-without +with):\n%s", noted, err, diff)
		}
		reads[noted] = blobs.reads[changed]
	}
	if diff := cmp.Diff(map[string]int{old: 0, "another": 1}, reads); diff != "" {
		t.Errorf("reads of production's part, by noted dataset (-want +got):\n%s", diff)
	}
}
