package node_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"cohort/cli/node"
)

// A coordinator can check its own readiness and liveness, with and without TLS.
func TestCoordinatorProbes_WorkWithAndWithoutTLS(t *testing.T) {
	t.Parallel()
	const free = "127.0.0.1:0"
	for name, mode := range map[string]string{"plain": node.TLSOff, "TLS": node.TLSOn} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, err := node.StartCoordinator(t.Context(), node.Coordinator{
				ID: "c", DataDir: t.TempDir(), HTTP: free, Raft: free, Gossip: free, Stream: free, TLS: node.TLS{Mode: mode}, Logger: quiet(),
			})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			if err := c.Ready(ctx); err != nil {
				t.Error(err)
			}
			if err := c.Live(ctx); err != nil {
				t.Error(err)
			}
			if err := c.Close(); err != nil {
				t.Error(err)
			}
			ctx, cancel = context.WithTimeout(t.Context(), 200*time.Millisecond)
			defer cancel()
			if c.Live(ctx) == nil || c.Ready(ctx) == nil {
				t.Error("a coordinator that is closed says that it is ready, or lives")
			}
		})
	}
}

func TestWorkerProbes_StayReadyWithoutCoordinatorOnceRegistered(t *testing.T) {
	t.Parallel()
	const free = "127.0.0.1:0"
	c, err := node.StartCoordinator(t.Context(), node.Coordinator{ID: "c", DataDir: t.TempDir(), HTTP: free, Raft: free, Logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	url := c.URL()
	startWorker := func(id string) *node.WorkerNode {
		w, err := node.StartWorker(t.Context(), node.Worker{
			ID: id, DataDir: t.TempDir(), Coordinators: []string{url}, Listen: free, Metrics: free, Logger: quiet(),
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = w.Close() })
		return w
	}
	registered := startWorker("w1")
	if err := errors.Join(registered.Ready(t.Context()), c.Close()); err != nil {
		t.Fatal(err)
	}
	unregistered := startWorker("w2")
	for probe, want := range map[string]int{
		registered.MetricsAddr() + "/live":    http.StatusOK,
		registered.MetricsAddr() + "/ready":   http.StatusOK,
		unregistered.MetricsAddr() + "/live":  http.StatusOK,
		unregistered.MetricsAddr() + "/ready": http.StatusServiceUnavailable,

		registered.MetricsAddr() + "/ready?gpu=required": http.StatusServiceUnavailable,
	} {
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
		r, err := client.Get("http://" + probe) //nolint:noctx // the client has a timeout
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Body.Close(); err != nil || r.StatusCode != want {
			t.Errorf("%s: got status %d and error %v, want %d", probe, r.StatusCode, err, want)
		}
	}
}
