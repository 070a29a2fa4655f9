package worker

import (
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/sleep"
)

func TestLive_SucceedsWhileSearchingForCoordinators(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := &Node{cfg: Config{ID: "w1"}}
		if err := n.Live(); err != nil {
			t.Errorf("before its first round: %v", err)
		}
		n.markLoopIteration()
		sleep.For(t.Context(), maxLoopIteration)
		if err := n.Live(); err != nil {
			t.Errorf("during a round: %v", err)
		}
		sleep.For(t.Context(), time.Second)
		if n.Live() == nil {
			t.Error("a worker lives whose round does not end")
		}
	})
}
