package routes

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobID_IsRegeneratedOnCollision(t *testing.T) {
	t.Parallel()
	s := state.New()
	env, err := state.Envelope(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: "n-616161"}, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Tasks: 1}},
	}, "test", "")
	if err != nil || s.Apply(1, env).Err() != nil {
		t.Fatal(err)
	}
	if id := unusedJobID(s.Read(), "n", strings.NewReader("aaabbb")); id != "n-626262" {
		t.Errorf("the id is %s", id)
	}
}
