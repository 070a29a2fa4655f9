package systemtest

import (
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/stream"
	"cohort/dataplane/support/porttest"
)

// startThree starts three coordinators. Their stream servers and APIs listen on loopback. Raft
// and gossip use an in-memory network, where addresses are known before anything listens.
func startThree(t *testing.T, change ...func(*coordinator.Config)) map[string]*coordinator.Node {
	t.Helper()
	network, blobs, log := simnet.New(1), lake.NewMemory(), slog.New(slog.DiscardHandler)
	nodes := map[string]*coordinator.Node{}
	ports, err := porttest.Reserve(len(coordinatorIDs))
	if err != nil {
		t.Fatal(err)
	}
	apis := map[string]net.Listener{}
	for _, id := range coordinatorIDs {
		apis[id] = listen(t)
	}
	for k, id := range coordinatorIDs {
		_, port, _ := net.SplitHostPort(ports[k])
		at, err := strconv.Atoi(port)
		if err != nil {
			t.Fatal(err)
		}
		host := network.Host(id)
		_, raft := host.Raft()
		dir := filepath.Join(t.TempDir(), id)
		server, err := stream.NewServer(stream.ServerConfig{
			Name: id, Dir: filepath.Join(dir, "stream"), Host: "127.0.0.1", Port: at, Routes: listen(t), Logger: log,
		})
		if err != nil {
			t.Fatal(err)
		}
		c := coordinator.Config{
			ID: id, DataDir: dir, HTTP: apis[id], Raft: raft, Blobs: blobs, Stream: server, Lease: longLease, Logger: log,
			Gossip: &gossip.Config{Name: id, Transport: host.Gossip(), Logger: log},
		}
		for _, other := range coordinatorIDs {
			c.Peers = append(c.Peers, consensus.Peer{ID: other, Addr: other})
			if other != id {
				c.Join = append(c.Join, apis[other].Addr().String())
			}
		}
		for _, f := range change {
			f(&c)
		}
		if nodes[id], err = coordinator.Start(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

func TestJobLogs_SurviveLeaderFailure(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it waits for elections: make test-all runs it")
	}
	nodes := startThree(t)
	defer func() {
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
	}()
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Addr())
	}
	api := client.New(addrs, client.Options{Actor: "tester", Patience: time.Minute})
	defer api.Close()
	r, err := api.Submit(t.Context(), graphJob("first"))
	if err != nil {
		t.Fatal(err)
	}
	w := &fakeWorker{t: t, api: api, id: "w1"}
	w.register("s1")
	held := w.awaitAssignments("s1", 1)[0].Task
	say := func(line string) {
		t.Helper()
		if err := api.Progress(t.Context(), wire.Progress{Task: held.ID, Token: held.Token, Lines: []string{line}}); err != nil {
			t.Fatal(err)
		}
	}
	reads := func(want ...string) {
		t.Helper()
		var got []string
		for from, end := uint64(0), time.Now().Add(time.Minute); len(got) < len(want) && time.Now().Before(end); {
			page, err := api.Logs(t.Context(), r.ID, from, time.Second)
			if err != nil {
				t.Log(err)
				continue
			}
			for _, l := range page.Lines {
				got = append(got, l.Text)
			}
			from = page.Next
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Error(d)
		}
	}
	say("before the cluster has formed")
	reads("before the cluster has formed")
	if urls := w.register("s1").Stream; strings.Count(urls, "nats://") != len(nodes) {
		t.Errorf("a worker is told of %q", urls)
	}
	for id, n := range nodes {
		if n.IsLeader() {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
			delete(nodes, id)
			break
		}
	}
	say("after the leader")
	reads("before the cluster has formed", "after the leader")
}
