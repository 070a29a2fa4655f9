package routes

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// applyingLeader applies commands directly to a state.
type applyingLeader struct {
	Consensus
	store *state.Store
}

func (l applyingLeader) Propose(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
	return l.store.Apply(l.store.Read().Index()+1, env), nil
}

func TestTaskRoutes_KeepConsoleOutputOutOfErrors(t *testing.T) {
	t.Parallel()
	store := state.New()
	a := &api{Deps: Deps{State: store, Consensus: applyingLeader{store: store}}.withDefaults()}
	r := httptest.NewRequest(http.MethodGet, "/?session=s", nil)
	r.SetPathValue("node", "w")
	commit := func(n wire.Number, body any) {
		t.Helper()
		if _, err := a.propose(r, n, body); err != nil {
			t.Fatal(err)
		}
	}
	stage := wire.Stage{Name: "s", Kind: stagekind.Exec, Tasks: 1, Settings: json.RawMessage(`{"command":["sh"]}`)}
	commit(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	commit(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: "w", Session: "s", Exec: true, Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 1},
	}})
	commit(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{stage}})
	commit(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/s/0", Node: "w", Session: "s"}}})

	reply, err := a.listAssignments(r, store.Read(), nil)
	if err != nil {
		t.Fatal(err)
	}
	assigned := reply.Assignments[0]

	result := wire.TaskResult{Task: "j/s/0", Token: assigned.Task.Token, Cause: wire.CauseFatal, Error: "exec: sh: exit code 3: grace"}
	if _, err := a.reportResult(r, result); err != nil {
		t.Fatal(err)
	}
	task, _ := store.Read().Task(nil, "j/s/0")
	if want := "exec: sh: exit code 3" + privacy.LogHint; task.Error != want {
		t.Errorf("stored error = %q, want %q", task.Error, want)
	}
}

func TestIndexOfLines_DatesLateLinesByTheirAssignment(t *testing.T) {
	t.Parallel()
	v := newGuardedAPI(t).State.Read()
	report := wire.Progress{Token: 2}
	for token, want := range map[uint64]uint64{2: v.Index(), 0: 2, 3: 2} {
		if got := indexOfLines(v, &wire.Task{Token: token}, report); got != want {
			t.Errorf("index for a task with token %d = %d, want %d", token, got, want)
		}
	}
}
