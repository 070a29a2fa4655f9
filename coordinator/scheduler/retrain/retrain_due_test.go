package retrain_test

import (
	"crypto/ed25519"
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// registerFrom lets a job with the given job file register a version, and forces that version into production.
func registerFrom(h *schedulertest.Traffic, kind stagekind.Kind, text, course string) {
	h.T.Helper()
	name := string(kind)
	settings, _ := json.Marshal(wire.RegisterSettings{Name: schedulertest.Rasch, CourseSettings: wire.CourseSettings{Course: course}})
	stage := wire.Stage{Name: name, Kind: kind, Run: jobfile.Batch, Tasks: 1, Settings: settings, Inputs: map[string]string{"weights": name}}
	h.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: name, Spec: text}, Stages: []wire.Stage{stage}})
	v := &wire.ModelVersion{Model: schedulertest.Rasch, Manifest: name, Weights: name, Key: h.Public.ID}
	v.Signature = ed25519.Sign(h.Key, wire.SignedText(v.Manifest))
	h.Finishes(name, name, wire.TaskResult{Version: v})
	m, _ := h.Store.Read().Model(nil, schedulertest.Rasch)
	h.Must(wire.CmdPromote, wire.Promote{
		Model: schedulertest.Rasch, Version: m.Versions, Stage: wire.Production, Force: true, Admin: true, Reason: "test",
	})
}

const fromAttempts = "source: {kind: attempts}\n"

// erasedCourse returns a cluster whose version 2 has followed a starter, and was trained on an erased student. source has the
// keys of its job file that select the data.
func erasedCourse(t *testing.T, source, starterCourse string) *schedulertest.Traffic {
	t.Helper()
	h := schedulertest.NewTraffic(t, 0)
	text := "name: latin\nkind: pipeline\nregister: {model: rasch, promote: true}\n" + source
	registerFrom(h, stagekind.Starter, text, starterCourse)
	registerFrom(h, stagekind.Register, text, "latin")
	h.Erase(2, strings.Repeat("a", 64))
	return h
}

// endRetraining runs the retraining that is due, reduced to its promote stage, which ends with the given result.
func endRetraining(h *schedulertest.Traffic, r wire.TaskResult) (job string) {
	h.T.Helper()
	due := retrain.DueRetrainings(h.Store.Read(), h.Now)
	if len(due) != 1 {
		h.T.Fatalf("%d retrainings are due, want 1", len(due))
	}
	c, err := expand.Retrain(h.Store.Read(), due[0], wire.ModelManifest{})
	if err != nil {
		h.T.Fatal(err)
	}
	c.Stages = []wire.Stage{{Name: "promote", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1}}
	h.Must(wire.CmdRetrainModel, c)
	h.Finishes(c.Job.ID, "promote", r)
	return c.Job.ID
}

// fallBack applies the fallbacks that are due, and returns their number.
func fallBack(h *schedulertest.Traffic) int {
	h.T.Helper()
	decisions, err := retrain.DueFallbacks(h.Store.Read())
	if err != nil {
		h.T.Fatal(err)
	}
	for _, d := range decisions {
		h.Must(d.Number, d.Body)
	}
	return len(decisions)
}

func TestDueRetrainings_RepeatsARetrainingThatWasOvertaken(t *testing.T) {
	for name, overtake := range map[string]func(h *schedulertest.Traffic){
		"postponed": func(h *schedulertest.Traffic) {
			endRetraining(h, wire.TaskResult{Result: []byte(`{"postponed":true}`)})
		},
		"deleted": func(h *schedulertest.Traffic) {
			h.Must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{endRetraining(h, wire.TaskResult{})}})
		},
		"undeployed": func(h *schedulertest.Traffic) {
			h.ServeNow(2)
			endRetraining(h, wire.TaskResult{})
			h.Must(wire.CmdStopDeployment, wire.StopDeployment{Model: schedulertest.Rasch})
		},
		"strict margin": func(h *schedulertest.Traffic) {
			c, _ := expand.Retrain(h.Store.Read(), retrain.DueRetrainings(h.Store.Read(), h.Now)[0], wire.ModelManifest{})
			c.Stages = []wire.Stage{{Name: "evaluate", Kind: stagekind.Evaluate, Run: jobfile.Batch, Tasks: 1, Settings: []byte(`{"margin":0.005}`)}}
			h.Must(wire.CmdRetrainModel, c)
			h.Finishes(c.Job.ID, "evaluate", wire.TaskResult{Error: "failed", Cause: wire.CauseGate})
		},
		"rolled back": func(h *schedulertest.Traffic) {
			endRetraining(h, wire.TaskResult{})
			h.Version(3)
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 3, Stage: wire.Production})
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Rollback: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := erasedCourse(t, fromAttempts, "latin")
			overtake(h)
			endRetraining(h, wire.TaskResult{})
			if due := retrain.DueRetrainings(h.Store.Read(), h.Now); len(due) != 0 {
				t.Errorf("%d retrainings are due after the repetition, want none", len(due))
			}
		})
	}
}

func TestDueRetrainings_NeverDisplacesANewerVersion(t *testing.T) {
	h := erasedCourse(t, fromAttempts, "latin")
	h.ServeNow(2)
	h.Version(3)
	h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 3, Stage: wire.Production})
	if due := retrain.DueRetrainings(h.Store.Read(), h.Now); len(due) != 0 {
		t.Errorf("%d retrainings are due, want none", len(due))
	}
}

func TestDueFallbacks_NeverShortenHistories(t *testing.T) {
	const export = "data: {events: sha256:forgotten}\n"
	for name, c := range map[string]struct {
		source, starterCourse string
		cause                 wire.Cause
		want                  int // the version in production
	}{
		"attempts":            {fromAttempts, "latin", wire.CauseGate, 1},
		"no failed gate":      {fromAttempts, "latin", wire.CauseFatal, 2},
		"renamed course":      {fromAttempts, "greek", wire.CauseGate, 2},
		"export":              {export, "latin", wire.CauseGate, 2},
		"export and attempts": {fromAttempts + export, "latin", wire.CauseGate, 2},
	} {
		h := erasedCourse(t, c.source, c.starterCourse)
		endRetraining(h, wire.TaskResult{Error: "failed", Cause: c.cause})
		fallBack(h)
		if m, _ := h.Store.Read().Model(nil, schedulertest.Rasch); m.Production != c.want {
			t.Errorf("%s: version %d is in production, want %d", name, m.Production, c.want)
		}
	}
}

func TestDueFallbacks_DeployTheStarterOnce(t *testing.T) {
	h := erasedCourse(t, fromAttempts, "latin")
	h.ServeNow(2)
	endRetraining(h, wire.TaskResult{Error: "failed", Cause: wire.CauseGate})
	fallBack(h)
	if d := h.Deployment(); d.Next != 1 || d.Returning == "" || d.Spec.Replicas != 3 {
		t.Fatalf("got %+v, want a rollback to three replicas of version 1", d)
	}
	h.Must(wire.CmdStopDeployment, wire.StopDeployment{Model: schedulertest.Rasch, Version: 1})
	if got := fallBack(h); got != 0 {
		t.Errorf("got %d fallbacks after the starter's replicas were stopped, want none", got)
	}
}
