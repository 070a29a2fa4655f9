package node_test

import (
	"context"
	"testing"
	"time"

	"cohort/cli/node"
)

// A coordinator knows by itself whether it is ready and lives, with and without TLS.
func TestACoordinatorAsksItself(t *testing.T) {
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
