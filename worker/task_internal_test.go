package worker

import (
	"context"
	"testing"
	"testing/synctest"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWithSupportedCode_RaisesOnlyOutdatedStages(t *testing.T) {
	oldest := stagekind.VersionAt(stagekind.Train, featurelevel.Oldest)
	newest := stagekind.VersionAt(stagekind.Train, featurelevel.Newest)
	for stored, want := range map[int]int{0: oldest, 1: oldest, oldest - 1: oldest, oldest: oldest, newest: newest} {
		a := withSupportedCode(wire.Assignment{Stage: wire.Stage{Kind: stagekind.Train, Code: stored}})
		if got := a.Stage.CodeVersion(); got != want {
			t.Errorf("version that runs a stage of version %d = %d, want %d", stored, got, want)
		}
	}
}

func TestRunTask_WaitsForItsCleanups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		n := startNode(t, c)
		defer closeNode(t, c, n)
		revoked, revoke := context.WithCancel(t.Context())
		revoke()
		running := &runningTask{done: make(chan struct{})}
		release := make(chan struct{})
		running.cleanups.Go(func() { <-release })
		go func() {
			defer close(running.done)
			n.runTask(revoked, revoked, running)
		}()
		synctest.Wait()
		if running.ended() {
			t.Error("the task ended before its cleanup, want it to wait")
		}
		close(release)
		<-running.done
	})
}
