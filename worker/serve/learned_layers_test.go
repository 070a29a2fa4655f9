package serve_test

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/dkt/checkpoint"
	"cohort/worker/serve"
)

// readCounter counts the blobs that are read.
type readCounter struct {
	lake.Blobs
	reads atomic.Int64
}

func (c *readCounter) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	c.reads.Add(1)
	return c.Blobs.Get(ctx, hash)
}

func TestLearnedLayers_MatchMergedSumsAndAreReadOnce(t *testing.T) {
	k := storeModel(t, ofClocks)
	blobs, config := &readCounter{Blobs: k.blobs}, k.config(t)
	config.Blobs = blobs
	following, flat := startReplica(t, config), startReplica(t, k.config(t))
	ask := func(r *serve.Replica, learned string) wire.StepReply {
		t.Helper()
		var reply wire.StepReply
		poll.Until(t, "the replica loads "+learned, func() bool {
			var err error
			_, reply, err = sendStep(r, wire.StepRequest{
				Student: "s", Attempts: randomLog(30, 9), Learned: learned,
				Ask: []wire.Question{{Skill: "7", Item: "1"}, {Skill: "7", Item: "2"}, {Skill: "7", Item: "3"}, {Skill: "7", Item: "new 5"}},
			})
			noError(t, err)
			return reply.Learned > 0
		})
		return reply
	}
	catalogue := []string{"1", "2", "2.0"}
	for n := range 40 {
		catalogue = append(catalogue, fmt.Sprint("new ", n))
	}
	stack := checkpoint.NewLearnedStack(0)
	for n, items := range [][]string{catalogue, {"1.0", "2", "3", "new 5", "new 6"}, {"1"}, {"2.0"}, nil} {
		added, position := checkpoint.LearnedSums{}, uint64(n+1)
		for _, item := range items {
			added.Add(item, 0.25, true)
		}
		stack.Add(position, added)
		top, _, err := stack.Write(t.Context(), k.blobs)
		noError(t, err)
		whole, err := checkpoint.WriteLearned(t.Context(), k.blobs, 0, position, stack.Sums())
		noError(t, err)
		blobs.reads.Store(0)
		want := ask(flat, whole)
		if d := cmp.Diff(want, ask(following, top)); d != "" || blobs.reads.Load() != 1 {
			t.Errorf("update %d: %d blobs were read, want 1; -whole +layers:\n%s", n, blobs.reads.Load(), d)
		}
		if d := cmp.Diff(want.Asked, ask(startReplica(t, k.config(t)), top).Asked); d != "" {
			t.Errorf("update %d on a new replica (-whole +layers):\n%s", n, d)
		}
	}
}
