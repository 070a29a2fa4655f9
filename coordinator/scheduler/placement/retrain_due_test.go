package placement_test

import (
	"crypto/ed25519"
	"encoding/json"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// registerFrom lets a job with the given job file register a version, and forces that version into production.
func (h *traffic) registerFrom(kind stagekind.Kind, text, course string) {
	h.t.Helper()
	name := string(kind)
	settings, _ := json.Marshal(wire.RegisterSettings{Name: rasch, CourseSettings: wire.CourseSettings{Course: course}})
	stage := wire.Stage{Name: name, Kind: kind, Run: jobfile.Batch, Tasks: 1, Settings: settings, Inputs: map[string]string{"weights": name}}
	h.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: name, Spec: text}, Stages: []wire.Stage{stage}})
	v := &wire.ModelVersion{Model: rasch, Manifest: name, Weights: name, Key: h.public.ID}
	v.Signature = ed25519.Sign(h.key, wire.SignedText(v.Manifest))
	h.finishes(name, name, wire.TaskResult{Version: v})
	m, _ := h.s.Read().Model(nil, rasch)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: m.Versions, Stage: wire.Production, Force: true, Admin: true, Reason: "test"})
}

const fromAttempts = "source: {kind: attempts}\n"

// erasedCourse returns a cluster whose version 2 has followed a starter, and was trained on an erased student. source has the
// keys of its job file that select the data.
func erasedCourse(t *testing.T, source, starterCourse string) *traffic {
	t.Helper()
	h := newTraffic(t, 0)
	text := "name: latin\nkind: pipeline\nregister: {model: rasch, promote: true}\n" + source
	h.registerFrom(stagekind.Starter, text, starterCourse)
	h.registerFrom(stagekind.Register, text, "latin")
	h.erase(2, strings.Repeat("a", 64))
	return h
}

// endRetraining runs the retraining that is due, reduced to its promote stage, which ends with the given result.
func (h *traffic) endRetraining(r wire.TaskResult) (job string) {
	h.t.Helper()
	due := placement.DueRetrainings(h.s.Read(), h.now)
	if len(due) != 1 {
		h.t.Fatalf("%d retrainings are due, want 1", len(due))
	}
	c, err := placement.Retrain(h.s.Read(), due[0], wire.ModelManifest{})
	if err != nil {
		h.t.Fatal(err)
	}
	c.Stages = []wire.Stage{{Name: "promote", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1}}
	h.must(wire.CmdRetrainModel, c)
	h.finishes(c.Job.ID, "promote", r)
	return c.Job.ID
}

// serveNow deploys a version with three replicas, and gives it all traffic.
func (h *traffic) serveNow(version int) {
	h.t.Helper()
	spec := specOf("blue-green")
	spec.Replicas = 3
	h.start(version, spec)
	h.startReplica(version)
	h.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: []wire.Route{{Version: version, Percent: 100}}})
}

func (h *traffic) startReplica(version int) {
	h.t.Helper()
	h.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: h.deployment().Jobs[version] + "/serve/0", Node: "n1", Session: "s"}}})
	h.ready()
}

// fallBack applies the fallbacks that are due, and returns their number.
func (h *traffic) fallBack() int {
	h.t.Helper()
	decisions, err := placement.DueFallbacks(h.s.Read())
	if err != nil {
		h.t.Fatal(err)
	}
	for _, d := range decisions {
		h.must(d.Number, d.Body)
	}
	return len(decisions)
}

func TestDueRetrainings_RepeatsARetrainingThatWasOvertaken(t *testing.T) {
	for name, overtake := range map[string]func(h *traffic){
		"postponed": func(h *traffic) { h.endRetraining(wire.TaskResult{Result: []byte(`{"postponed":true}`)}) },
		"deleted": func(h *traffic) {
			h.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{h.endRetraining(wire.TaskResult{})}})
		},
		"undeployed": func(h *traffic) {
			h.serveNow(2)
			h.endRetraining(wire.TaskResult{})
			h.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch})
		},
		"strict margin": func(h *traffic) {
			c, _ := placement.Retrain(h.s.Read(), placement.DueRetrainings(h.s.Read(), h.now)[0], wire.ModelManifest{})
			c.Stages = []wire.Stage{{Name: "evaluate", Kind: stagekind.Evaluate, Run: jobfile.Batch, Tasks: 1, Settings: []byte(`{"margin":0.005}`)}}
			h.must(wire.CmdRetrainModel, c)
			h.finishes(c.Job.ID, "evaluate", wire.TaskResult{Error: "failed", Cause: wire.CauseGate})
		},
		"rolled back": func(h *traffic) {
			h.endRetraining(wire.TaskResult{})
			h.version(3)
			h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 3, Stage: wire.Production})
			h.must(wire.CmdPromote, wire.Promote{Model: rasch, Rollback: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := erasedCourse(t, fromAttempts, "latin")
			overtake(h)
			h.endRetraining(wire.TaskResult{})
			if due := placement.DueRetrainings(h.s.Read(), h.now); len(due) != 0 {
				t.Errorf("%d retrainings are due after the repetition, want none", len(due))
			}
		})
	}
}

func TestDueRetrainings_NeverDisplacesANewerVersion(t *testing.T) {
	h := erasedCourse(t, fromAttempts, "latin")
	h.serveNow(2)
	h.version(3)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 3, Stage: wire.Production})
	if due := placement.DueRetrainings(h.s.Read(), h.now); len(due) != 0 {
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
		h.endRetraining(wire.TaskResult{Error: "failed", Cause: c.cause})
		h.fallBack()
		if m, _ := h.s.Read().Model(nil, rasch); m.Production != c.want {
			t.Errorf("%s: version %d is in production, want %d", name, m.Production, c.want)
		}
	}
}

func TestDueFallbacks_DeployTheStarterOnce(t *testing.T) {
	h := erasedCourse(t, fromAttempts, "latin")
	h.serveNow(2)
	h.endRetraining(wire.TaskResult{Error: "failed", Cause: wire.CauseGate})
	h.fallBack()
	if d := h.deployment(); d.Next != 1 || d.Returning == "" || d.Spec.Replicas != 3 {
		t.Fatalf("got %+v, want a rollback to three replicas of version 1", d)
	}
	h.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: 1})
	if got := h.fallBack(); got != 0 {
		t.Errorf("got %d fallbacks after the starter's replicas were stopped, want none", got)
	}
}
