package gossip

import (
	"context"
	"fmt"
	"log/slog"
	"testing"

	"cohort/dataplane/support/poll"
)

func TestHosts_ResolvesHostNamesOfLiveMembers(t *testing.T) {
	t.Parallel()
	coordinator := func(name, gossip, raft string) Member {
		return Member{Addr: gossip + ":7072", Meta: Meta{HTTP: name + ":7070", Raft: raft + ":7071"}}
	}
	var hosts Hosts
	if got := hosts.Locate("c1.test:7070"); got != "c1.test:7070" {
		t.Errorf("without a member: got %s, want the name", got)
	}
	hosts.gossip.Store(&Gossip{alive: map[string]Member{
		"coordinator/c1/01": coordinator("c1.test", "10.0.0.9", "10.0.0.9"),
		"coordinator/c1/02": coordinator("c1.test", "10.0.0.1", "10.0.0.1"),
		"coordinator/c2/01": coordinator("c2.test", "192.168.0.2", "c2.test"),
		"worker/w1/01":      {Addr: "[fd00::5]:7072", Meta: Meta{Host: "w1.test"}},
		"worker/w2/01":      {Addr: "10.0.0.6:7072"},
	}})
	for addr, want := range map[string]string{
		"c1.test:7070":  "10.0.0.1:7070", // the newest process
		"c2.test:7070":  "c2.test:7070",  // c2 gossips on a different network
		"w1.test:7076":  "[fd00::5]:7076",
		"c3.test:7070":  "c3.test:7070",
		"10.0.0.9:7070": "10.0.0.9:7070",
		":7070":         ":7070",
	} {
		if got := hosts.Locate(addr); got != want {
			t.Errorf("%s: got %s, want %s", addr, got, want)
		}
	}
}

func TestFollowAddress_ReplacesStaleAddress(t *testing.T) {
	t.Parallel()
	start := func(c Config) *Gossip {
		c.Logger = slog.New(slog.DiscardHandler)
		g, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = g.Abandon() })
		return g
	}
	var hosts Hosts
	other := start(Config{Name: "c2", Meta: Meta{Role: "coordinator"}, Bind: "127.0.0.1", Hosts: &hosts})
	moved := start(Config{
		Name: "c1", Meta: Meta{Role: "coordinator", HTTP: "c1.test:7070", Raft: "c1.test:7071", Route: "c1.test:7074"},
		Bind: "0.0.0.0", Host: "c1.test", Advertise: "127.0.0.2",
		Resolve: func(context.Context, string) string { return "127.0.0.1" },
	})
	moved.followAddress(t.Context())
	poll.UntilNoError(t, "the new address", func() error {
		if got := hosts.Locate("c1.test:7070"); got != "127.0.0.1:7070" {
			moved.Join(other.Addr())
			return fmt.Errorf("got %s, want 127.0.0.1:7070", got)
		}
		return nil
	})
	if m, _ := other.Find("coordinator", "c1"); m.HTTP != "c1.test:7070" || m.Raft != "127.0.0.1:7071" || m.Route != "127.0.0.1:7074" {
		t.Errorf("got %+v, want the name in HTTP and the new address in Raft and Route", m)
	}
}
