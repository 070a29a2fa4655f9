package worker

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/cores"
)

// serveStage stores a small model in blobs, and returns a stage that serves it. It calls spoil to let the test modify
// the stage's settings.
func serveStage(t *testing.T, blobs *memoryBlobs, spoil func(s *wire.ServeSettings)) wire.Stage {
	t.Helper()
	put := func(r io.Reader) string {
		hash, _, err := blobs.Put(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	skills := []string{"a", "b"}
	p := kernels.InitParams(kernels.Shape{Skills: 2, Embed: 2, Hidden: 3, Layers: 1}, 1)
	f, err := checkpoint.Weights(p, skills, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := wire.ModelManifest{FormatVersion: 1, Model: "m", Engine: "kernels", Skills: skills, Window: 5, Weights: put(f), WeightsHash: kernels.HashWeights(p)}
	text, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	inputs := map[string]string{"weights": m.Weights, "manifest": put(bytes.NewReader(text))}
	s := wire.ServeSettings{Model: "m", Version: 1, Public: public, Signature: ed25519.Sign(private, wire.SignedText(inputs["manifest"]))}
	spoil(&s)
	settings, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return wire.Stage{Job: "job", Name: "serve", Kind: stagekind.Serve, Run: jobfile.Service, Inputs: inputs, Settings: settings}
}

// startServing starts a worker that can serve models, and a cluster that assigns it a serve task.
func startServing(t *testing.T, spoil func(c *Config, s *wire.ServeSettings)) (*cluster, *Node) {
	t.Helper()
	c, blobs := newCluster(), &memoryBlobs{}
	cfg := testConfig(t, c)
	cfg.Blobs = blobs
	cfg.Serve = func(context.Context) (net.Listener, string, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, "", err
		}
		return l, l.Addr().String(), nil
	}
	stage := serveStage(t, blobs, func(s *wire.ServeSettings) { spoil(&cfg, s) })
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.update(func() {
		c.assignments["job/serve/0"] = wire.Assignment{
			Task: wire.Task{ID: "job/serve/0", Status: wire.Running, Token: c.index + 1, Attempt: 1, Granted: wire.Resources{Cores: 1}}, Stage: stage,
		}
	})
	return c, n
}

// queryReplica returns an error unless a replica responds at addr.
func queryReplica(addr string) error {
	resp, err := http.Post("http://"+addr+"/invocations", "application/json", strings.NewReader(`{"inputs": [[1, 2]]}`))
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // read only
	http.DefaultClient.CloseIdleConnections()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return nil
}

func unchanged(*Config, *wire.ServeSettings) {}

func TestReplica_ServesUntilItsTaskIsLost(t *testing.T) {
	c, n := startServing(t, unchanged)
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	r := c.readies[0]
	if r.Task != "job/serve/0" || r.Token != c.assignments[r.Task].Task.Token {
		t.Errorf("%+v", r)
	}
	if err := queryReplica(r.Addr); err != nil {
		t.Fatal(err)
	}
	c.update(func() { c.down = true }) // the replica keeps serving while the coordinator is down
	if err := queryReplica(r.Addr); err != nil {
		t.Error(err)
	}
	c.update(func() {
		c.down = false
		c.assignments = map[string]wire.Assignment{}
	})
	c.await(t, "an end", func() bool { return queryReplica(r.Addr) != nil })
	c.await(t, "an end of the task", func() bool { return len(n.activeTasks()) == 0 })
	if len(c.results) > 0 || len(c.readies) > 1 {
		t.Errorf("told %+v, %+v", c.results, c.readies)
	}
}

func TestReplica_KeepsACoreFromOtherTasksOnceItHasRequests(t *testing.T) {
	pool := cores.NewPool(4)
	training := pool.Reserve(1, 0)
	c, n := startServing(t, func(cfg *Config, _ *wire.ServeSettings) { cfg.Cores = pool })
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	idle := training.Threads(cores.All)
	c.await(t, "a core for the replica", func() bool {
		return queryReplica(c.readies[0].Addr) == nil && training.Threads(cores.All) == idle-1
	})
}

// During a rollout two versions serve side by side, even if the configuration file sets a fixed port.
func TestReplicas_ShareFixedPortDuringRollout(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	c, n := startServing(t, func(c *Config, _ *wire.ServeSettings) {
		c.Serve = func(context.Context) (net.Listener, string, error) {
			l, err := net.Listen("tcp", addr)
			return l, addr, err
		}
	})
	defer closeNode(t, c, n)
	c.await(t, "the first", func() bool { return len(c.readies) == 1 })
	c.update(func() {
		second := c.assignments["job/serve/0"]
		second.Task.ID, second.Task.Token = "job/serve/1", c.index+1
		c.assignments[second.Task.ID] = second
	})
	c.await(t, "the second", func() bool { return len(c.readies) == 2 || len(c.results) > 0 })
	if len(c.results) > 0 {
		t.Fatalf("%+v", c.results)
	}
	if err := errors.Join(queryReplica(c.readies[0].Addr), queryReplica(c.readies[1].Addr)); err != nil {
		t.Error(err)
	}
	c.update(func() { c.assignments = map[string]wire.Assignment{} })
	c.await(t, "the port to be free", func() bool {
		l, err := net.Listen("tcp", addr)
		return err == nil && l.Close() == nil
	})
}

func TestDrain_ReportsReplicaNotReadyBeforeStoppingIt(t *testing.T) {
	c, n := startServing(t, unchanged)
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	addr, failed := c.readies[0].Addr, make(chan error, 1)
	go func() { // every request must succeed until the replica reports that it is not ready
		for {
			err := queryReplica(addr)
			c.mu.Lock()
			told := len(c.readies) == 2
			c.mu.Unlock()
			if err != nil || told {
				failed <- err
				return
			}
		}
	}()
	if err := n.Drain(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-failed; err != nil {
		t.Error(err)
	}
	c.await(t, "a result", func() bool { return len(c.results) == 1 })
	if r := c.results[0]; r.Cause != wire.CauseDrain || len(c.readies) != 2 || c.readies[1].Addr != "" {
		t.Errorf("%+v, %+v", r, c.readies)
	}
	if queryReplica(addr) == nil {
		t.Error("it still serves")
	}
}

func TestDrain_KeepsReplicaUntilItIsReplaced(t *testing.T) {
	c, n := startServing(t, unchanged)
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	if err := n.CheckReady(); err != nil {
		t.Errorf("before the drain: %v", err)
	}
	c.update(func() { c.peers = []wire.NodeView{{Node: wire.Node{ID: "other", Status: wire.NodeReady}, Alive: true}} })
	addr, drained := c.readies[0].Addr, make(chan error, 1)
	go func() { drained <- n.Drain(t.Context()) }()
	c.await(t, "the worker to wait", func() bool { return c.nodeLists >= 3 || len(c.readies) > 1 })
	if err := queryReplica(addr); err != nil || n.CheckReady() == nil {
		t.Errorf("while draining: the replica returns %v and the probe %v, want only the probe to fail", err, n.CheckReady())
	}
	c.update(func() {
		if len(c.readies) != 1 {
			t.Errorf("got readiness reports %+v, want the replica to stay ready", c.readies)
		}
		delete(c.assignments, "job/serve/0")
	})
	if err := <-drained; err != nil {
		t.Error(err)
	}
}

func TestReplica_ReportsWhyItCannotServe(t *testing.T) {
	for want, spoil := range map[string]func(c *Config, s *wire.ServeSettings){
		"this worker cannot serve models":          func(c *Config, _ *wire.ServeSettings) { c.Serve = nil },
		"model m, version 1: it is not signed":     func(_ *Config, s *wire.ServeSettings) { s.Signature[0] ^= 1 },
		"model x, version 1: its manifest belongs": func(_ *Config, s *wire.ServeSettings) { s.Model = "x" },
	} {
		c, n := startServing(t, spoil)
		c.await(t, "a result", func() bool { return len(c.results) == 1 })
		if r := c.results[0]; r.Cause != wire.CauseFatal || !strings.Contains(r.Error, want) || len(c.readies) > 0 {
			t.Errorf("%s: %+v, %+v", want, r, c.readies)
		}
		closeNode(t, c, n)
	}
	c, n := startServing(t, func(c *Config, _ *wire.ServeSettings) {
		c.Serve = func(context.Context) (net.Listener, string, error) { return nil, "", errors.New("address in use") }
	})
	defer closeNode(t, c, n)
	c.await(t, "a result", func() bool { return len(c.results) == 1 })
	if r := c.results[0]; r.Cause != wire.CauseTask || r.Error != "listen: address in use" {
		t.Errorf("%+v", r)
	}
}

// cacheStudents sends an answer of each of n students to a replica.
func cacheStudents(t *testing.T, addr string, n int) {
	t.Helper()
	for k := range n {
		body, err := json.Marshal(wire.StepRequest{Student: fmt.Sprintf("%0120d", k), Attempts: []wire.StepAttempt{{Skill: "a"}}})
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.Post("http://"+addr+"/v1/step", "application/json", bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
	}
}

// cachedStudents returns the number of states in a replica's cache.
func cachedStudents(t *testing.T, addr string) (n int) {
	t.Helper()
	defer http.DefaultClient.CloseIdleConnections()
	resp, err := http.Get("http://" + addr + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close() //nolint:errcheck // read only
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		_, _ = fmt.Sscanf(lines.Text(), "cohort_replica_states %d", &n)
	}
	return n
}

func TestReplica_ShrinksItsCacheWhileATaskNeedsTheMemory(t *testing.T) {
	const students = 7000 // their states take more than 1/32 of the budget
	c, n := startServing(t, func(cfg *Config, _ *wire.ServeSettings) { cfg.BudgetBytes = 80 << 20 })
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	addr := c.readies[0].Addr
	for range 2 {
		cacheStudents(t, addr, students)
		idle := cachedStudents(t, addr)
		release := n.reserveMemory(wire.Assignment{})
		busy := cachedStudents(t, addr)
		release()
		if idle != students || busy >= idle {
			t.Fatalf("got %d states alone and %d beside a task, want %d and fewer", idle, busy, students)
		}
	}
}

func TestDrain_DoesNotWaitForWorkerWithPool(t *testing.T) {
	c, n := startServing(t, unchanged)
	defer closeNode(t, c, n)
	c.await(t, "readiness", func() bool { return len(c.readies) == 1 })
	c.update(func() {
		c.peers = []wire.NodeView{{Node: wire.Node{ID: "other", Status: wire.NodeReady, Pool: "red"}, Alive: true}}
	})
	drained := make(chan error, 1)
	go func() { drained <- n.Drain(t.Context()) }()
	c.await(t, "the replica to stop", func() bool { return len(c.readies) > 1 })
	if err := <-drained; err != nil {
		t.Error(err)
	}
}
