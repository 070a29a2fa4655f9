package gossip_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// node starts a member on h that keeps trying to join addrs.
func node(t *testing.T, h *simnet.Host, role string, addrs ...string) *gossip.Gossip {
	t.Helper()
	g, err := gossip.New(gossip.Config{
		Name: h.Name, Meta: gossip.Meta{Role: role}, Transport: h.Gossip(), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	keepJoining(t, g, addrs)
	return g
}

// keepJoining makes g retry the addresses in addrs that are not yet members until the test ends, as coordinators do.
func keepJoining(t *testing.T, g *gossip.Gossip, addrs []string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		g.KeepJoining(ctx, func() []string {
			return slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool {
				return slices.ContainsFunc(g.Members(), func(m gossip.Member) bool { return m.Addr == addr })
			})
		})
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

func names(g *gossip.Gossip) []string {
	var all []string
	for _, m := range g.Members() {
		all = append(all, m.Role+" "+m.Name)
	}
	return all
}

func await(t *testing.T, g *gossip.Gossip, within time.Duration, want ...string) {
	t.Helper()
	start := time.Now()
	poll.Every(50*time.Millisecond).Within(within).UntilNoError(t, "the members", func() error {
		if d := cmp.Diff(want, names(g)); d != "" {
			return errors.New(d)
		}
		return nil
	})
	t.Logf("%v after %v", want, time.Since(start))
}

// changes returns the pending events as "+NAME" for a live member and "-NAME" for a lost member.
func changes(g *gossip.Gossip) (all []string) {
	synctest.Wait()
	for {
		select {
		case e := <-g.Events():
			all = append(all, map[bool]string{true: "+", false: "-"}[e.Alive]+e.Member.Name)
		default:
			return all
		}
	}
}

func TestGossip_ReportsFailedWorkerButNotRestartedWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(1)
		leader := node(t, net.Host("c1"), "coordinator")
		second := node(t, net.Host("same"), "coordinator", leader.Addr())
		first := node(t, net.Host("w1"), "worker", leader.Addr())
		twin := node(t, net.Host("w2"), "worker", leader.Addr())
		all := []string{"coordinator c1", "coordinator same", "worker w1", "worker w2"}
		await(t, leader, 3*time.Second, all...)
		changes(leader)

		if err := first.Abandon(); err != nil { // kill the worker and restart it immediately
			t.Fatal(err)
		}
		<-time.After(time.Millisecond)
		first = node(t, net.Host("w1"), "worker", leader.Addr())
		<-time.After(10 * time.Second)
		await(t, leader, 0, all...)
		if d := cmp.Diff([]string{"+w1"}, changes(leader)); d != "" {
			t.Errorf("a restart: %s", d)
		}

		net.Silence("w2") // simulate a frozen worker
		await(t, leader, 4*time.Second, all[:3]...)
		if d := cmp.Diff([]string{"-w2"}, changes(leader)); d != "" {
			t.Errorf("a frozen worker: %s", d)
		}
		net.Heal("w2")
		await(t, leader, 2*time.Minute, all...)
		for _, g := range []*gossip.Gossip{leader, second, first, twin} {
			if err := g.Close(); err != nil {
				t.Error(err)
			}
		}
		<-time.After(time.Minute)
	})
}

func TestMeta_OmitsMachineLoadWhenTooLarge(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		http  string
		known bool
	}{{"short", "c1.internal:7070", true}, {"long", strings.Repeat("c", 400) + ":7070", false}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				use := wire.MachineUse{Cores: 1.5, MemoryBytes: 1 << 40, AllCores: 64, AllMemory: 1 << 41}
				g, err := gossip.New(gossip.Config{
					Name: "c1", Meta: gossip.Meta{Role: "coordinator", HTTP: c.http, Machine: use},
					Transport: simnet.New(1).Host("c1").Gossip(), Logger: slog.New(slog.DiscardHandler),
				})
				if err != nil {
					t.Fatal(err)
				}
				defer g.Close() //nolint:errcheck // there is no other member to notify
				m, _ := g.Find("coordinator", "c1")
				if m.HTTP != c.http || (m.Machine == use) != c.known {
					t.Errorf("published %+v", m)
				}
			})
		})
	}
}
