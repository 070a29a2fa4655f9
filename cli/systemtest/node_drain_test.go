package systemtest

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestNodeDrain_SaysWhetherARestartEndsTheDrain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		flag, route, keptDrain string
		want                   string
	}{
		"plain":            {flag: "--keep=false", route: "drain", want: "a restart of w ends the drain"},
		"kept":             {flag: "--keep", route: "keep-drained", want: "stays drained"},
		"plain after kept": {flag: "--keep=false", route: "drain", keptDrain: "drained by ann", want: "stays drained"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, url := newFake(t, map[string][]any{
				"POST /v1/nodes/w/" + c.route: {wire.SubmitReply{}},
				"GET /v1/nodes/w":             {wire.Node{ID: "w", KeptDrain: c.keptDrain}},
			})
			cohort(t, "", nil, "node", "drain", "w", c.flag, "--addr", url).expect(t, 0, c.want)
		})
	}
}

func TestNodeDrain_NamesRemainingStages(t *testing.T) {
	t.Parallel()
	n := wire.NodeView{Node: wire.Node{ID: "w"}, Remaining: []wire.RemainingStage{{Job: "night-1", Stage: "fit", Owner: "ann"}}}
	_, url := newFake(t, map[string][]any{"POST /v1/nodes/w/drain": {wire.SubmitReply{}}, "GET /v1/nodes/w": {n}})
	cohort(t, "", nil, "node", "drain", "w", "--addr", url).expect(t, 0, "stage fit of job night-1 (owner: ann) runs to its end on w")
}
