package gossip_test

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/cluster/simnet"
)

type lineCounter struct{ atomic.Int64 }

func (c *lineCounter) Write(p []byte) (int, error) {
	c.Add(1)
	return len(p), nil
}

func TestGossip_LogsNothingAfterItHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(1)
		var lines lineCounter
		g, err := gossip.New(gossip.Config{
			Name: "c1", Meta: gossip.Meta{Role: "coordinator"}, Transport: net.Host("c1").Gossip(),
			Logger: slog.New(slog.NewTextHandler(&lines, &slog.HandlerOptions{Level: slog.LevelDebug})),
		})
		if err != nil {
			t.Fatal(err)
		}
		peer := node(t, net.Host("w1"), "worker", g.Addr())
		await(t, g, 3*time.Second, "coordinator c1", "worker w1")
		net.Silence("w1")
		<-time.After(600 * time.Millisecond) // a probe of w1 is now waiting for its response
		for _, member := range []*gossip.Gossip{g, peer} {
			if err := member.Abandon(); err != nil {
				t.Fatal(err)
			}
		}
		before := lines.Load()
		<-time.After(time.Minute)
		if after := lines.Load(); before == 0 || after != before {
			t.Errorf("got %d log lines while running and %d afterwards, want some and none", before, after-before)
		}
	})
}
