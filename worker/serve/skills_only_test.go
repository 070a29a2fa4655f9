package serve_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/kernels/rekt"
	"cohort/worker/serve"
)

func replyToStep(t *testing.T, r *serve.Replica, q wire.StepRequest) (reply wire.StepReply) {
	t.Helper()
	text, err := json.Marshal(q)
	noError(t, err)
	noError(t, json.Unmarshal([]byte(post(t, r, "/v1/step", "application/json", string(text)).body), &reply))
	return reply
}

func TestStep_SkillsOnlyModelIgnoresItems(t *testing.T) {
	r := startReplica(t, storeModel(t, func(k *storedModel) {
		k.params = drawParams(rekt.NewShape(len(vocabulary()), 0, 32))
		k.describe = func(m *checkpoint.Model) { m.SkillsOnly = true }
	}).config(t))
	named := randomLog(50, 5)
	unnamed := slices.Clone(named)
	for k := range named {
		named[k].Item, unnamed[k].Item = "q", ""
	}
	got := replyToStep(t, r, wire.StepRequest{Student: "ada", Attempts: named, Ask: []wire.Question{{Skill: "7", Item: "q"}}})
	want := replyToStep(t, r, wire.StepRequest{Student: "bob", Attempts: unnamed, Ask: []wire.Question{{Skill: "7"}}})
	if diff := cmp.Diff(want, got); diff != "" || len(got.Asked) != 1 {
		t.Errorf("items change the reply (-without +with):\n%s", diff)
	}
}
