package serve_test

import (
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/worker/serve"
)

// Live answers correct an item exactly as if they had been part of the training data.
func TestLiveAnswers_CorrectItemsLikeTrainingAnswers(t *testing.T) {
	live := checkpoint.LearnedSums{}
	for k := range 30 {
		for _, item := range []string{"1", "2", "x", " never  seen "} {
			live.Add(item, float32(k%7)/7, k%3 > 0)
		}
	}
	k := storeModel(t, ofClocks)
	hash, err := checkpoint.WriteLearned(t.Context(), k.blobs, 100, 220, live)
	noError(t, err)
	r, log := startReplica(t, k.config(t)), randomLog(100, 9)
	ask := func(r *serve.Replica, learned string, uncorrected bool) wire.StepReply {
		t.Helper()
		a, v, err := sendStep(r, wire.StepRequest{
			Student: "s", Attempts: log, Learned: learned, Uncorrected: uncorrected,
			Ask: []wire.Question{{Skill: "7", Item: "1"}, {Skill: "7", Item: "2"}, {Skill: "7", Item: "3"}, {Skill: "7", Item: "x"}, {Skill: "7", Item: "never seen"}, {Skill: "7"}},
		})
		noError(t, err)
		if a.status != http.StatusOK {
			t.Fatalf("%+v", a)
		}
		return v
	}
	trainedWith := func(questions map[string]checkpoint.Question) *serve.Replica {
		return startReplica(t, storeModel(t, func(k *storedModel) {
			ofClocks(k)
			k.questions = nil
			for _, q := range questions {
				k.questions = append(k.questions, q)
			}
		}).config(t))
	}
	sums := map[string]checkpoint.Question{}
	for _, q := range k.questions {
		sums[q.Item] = q
	}
	for item, q := range live {
		sum := sums[item]
		sum.Item, sum.Excess, sum.Variance = item, sum.Excess+q.Excess, sum.Variance+q.Variance
		sums[item] = sum
	}
	alone := ask(r, "", false)
	want := ask(trainedWith(sums), "", false)
	want.Learned = 220
	if d := cmp.Diff(want, ask(r, hash, false)); d != "" || cmp.Equal(alone.Asked, want.Asked) || cmp.Equal(alone.Before, want.Before) {
		t.Errorf("with live answers: %s", d)
	}
	if d := cmp.Diff(alone, ask(r, lake.Hash([]byte("lost")), false)); d != "" {
		t.Errorf("with a blob that is lost: %s", d)
	}
	want = ask(trainedWith(nil), "", false)
	want.Uncorrected = true
	if d := cmp.Diff(want, ask(r, hash, true)); d != "" {
		t.Errorf("without corrections: %s", d)
	}
}
