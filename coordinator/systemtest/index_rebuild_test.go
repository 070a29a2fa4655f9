package systemtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// gatedBlobs is a coordinator's blob store. Its reads fail while id is a key in the map named closed.
type gatedBlobs struct {
	lake.Blobs
	id     string
	closed *sync.Map
}

func (g gatedBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if _, closed := g.closed.Load(g.id); closed {
		return nil, io.ErrUnexpectedEOF
	}
	return g.Blobs.Get(ctx, hash)
}

func TestIndexRebuild_DelaysReadinessAndTransfersLeadership(t *testing.T) {
	t.Parallel()
	var closed sync.Map
	shared := lake.NewMemory()
	configure := func(c *coordinator.Config) { c.MaxIndexLag, c.Own, c.Blobs = 2, nil, gatedBlobs{shared, c.ID, &closed} }
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.client("person")
		for k := range 4 {
			if _, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: fmt.Sprint(k), Skill: "s1"}}); err != nil {
				t.Fatal(err)
			}
		}
		awaitStatus := func(id, method, path string, want int) {
			t.Helper()
			w.await(fmt.Sprint(id, path, " to return ", want), time.Minute, func() bool { return w.requestOnce(id, method, path, nil) == want })
		}
		awaitStatus("c1", http.MethodPost, "/v1/attempts/seal", http.StatusOK)
		w.awaitEqualStates()

		// Delete every coordinator's attempt index, to simulate the state after a restore.
		for _, id := range w.ids {
			w.stopCoordinator(id, false)
			closed.Store(id, true)
			if err := os.RemoveAll(filepath.Join(w.dir, id, "gateway")); err != nil {
				t.Fatal(err)
			}
		}
		for _, id := range w.ids {
			w.startCoordinator(id)
		}
		leader := w.leader()
		for _, id := range w.ids {
			awaitStatus(id, http.MethodGet, "/serving", http.StatusOK)
			awaitStatus(id, http.MethodGet, "/v1/jobs", http.StatusOK)
			awaitStatus(id, http.MethodGet, "/ready", http.StatusServiceUnavailable)
			awaitStatus(id, http.MethodGet, "/v1/students", http.StatusServiceUnavailable)
		}
		_, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: "0", Skill: "s1"}})
		if code(err) != wire.CodeNoLeader || !strings.Contains(err.Error(), "0 of 4 attempts") {
			t.Errorf("an attempt during the rebuild: got %v, want the progress with code %s", err, wire.CodeNoLeader)
		}
		if got := w.leader(); got != leader {
			t.Errorf("%s leads although no index is current, want %s", got, leader)
		}

		current := w.followers()[1]
		closed.Delete(current)
		w.await(current+" to lead", time.Minute, w.coordinators[current].IsLeader)
		awaitStatus(current, http.MethodGet, "/ready", http.StatusOK)
		awaitStatus(leader, http.MethodGet, "/v1/students", http.StatusOK)
		awaitStatus(leader, http.MethodGet, "/ready", http.StatusServiceUnavailable)
		closed.Clear()
		awaitStatus(leader, http.MethodGet, "/ready", http.StatusOK)
	}, configure)
}
