package systemtest

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/worker"
)

// simCluster is a simulated cluster: real Raft, memberlist, HTTP and workers on an in-memory
// network and the simulated clock of a synctest bubble.
type simCluster struct {
	t     *testing.T
	net   *simnet.Network
	dir   string
	blobs lake.Blobs
	log   *slog.Logger
	cut   consensus.Snapshots // see coordinator.Config

	rules           []jobfile.AlertRule
	receivers       []notify.Named
	ids             []string                    // the coordinators' IDs
	cores           int                         // cores per worker; defaults to 2
	configure       func(c *coordinator.Config) // changes the configuration of each coordinator; may be nil
	configureWorker func(c *worker.Config)      // changes the configuration of each worker; may be nil

	wrapRaftDial func(consensus.Dial) consensus.Dial // see raftOverTCP; may be nil

	coordinators map[string]*coordinator.Node
	addrs        []string
	workers      map[string]*worker.Node
	apis         []*http.Transport
}

// httpPort is the port of every coordinator's API.
const httpPort = 80

const raftPort = 7000

// raftOverTCP selects the production Raft transport, which responds to heartbeats while a disk write is in progress.
func raftOverTCP(c *coordinator.Config) { c.Raft = nil }

var coordinatorIDs = []string{"c1", "c2", "c3"}

// timings returns timings that are longer than the defaults, so that a simulated hour has fewer heartbeats.
func timings() consensus.Timings {
	return consensus.Timings{Heartbeat: 2 * time.Second, Election: 2 * time.Second, Lease: time.Second, Commit: 50 * time.Millisecond}
}

func newSimCluster(t *testing.T, seed uint64) *simCluster {
	return newSimClusterWith(t, seed, nil, nil)
}

// newSimClusterWith starts a cluster with alert rules and notification receivers.
func newSimClusterWith(t *testing.T, seed uint64, rules []jobfile.AlertRule, receivers []notify.Named) *simCluster {
	t.Helper()
	return startSimCluster(&simCluster{t: t, rules: rules, receivers: receivers, ids: coordinatorIDs}, seed)
}

// startSimCluster starts the coordinators of a cluster.
func startSimCluster(w *simCluster, seed uint64) *simCluster {
	t := w.t
	t.Helper()
	w.net, w.dir, w.blobs, w.log = simnet.New(seed), dir(t), lake.NewMemory(), slog.New(slog.DiscardHandler)
	w.coordinators, w.workers = map[string]*coordinator.Node{}, map[string]*worker.Node{}
	if os.Getenv("COHORT_LOG") != "" {
		w.log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelInfo}))
	}
	for _, id := range w.ids {
		w.addrs = append(w.addrs, net.JoinHostPort(w.net.Host(id).IP, strconv.Itoa(httpPort)))
	}
	for _, id := range w.ids {
		w.startCoordinator(id)
	}
	return w
}

// startCoordinator starts a coordinator. If the coordinator ran before, it reuses its data directory.
func (w *simCluster) startCoordinator(id string) {
	w.t.Helper()
	n, err := coordinator.Start(w.t.Context(), w.coordinatorConfig(id))
	if err != nil {
		w.t.Fatal(err)
	}
	w.coordinators[id] = n
}

// coordinatorConfig opens a coordinator's ports, and returns its configuration.
func (w *simCluster) coordinatorConfig(id string) coordinator.Config {
	host := w.net.Host(id)
	_, raft := host.Raft()
	l := host.Listen(httpPort)
	c := coordinator.Config{
		ID: id, DataDir: filepath.Join(w.dir, id), HTTP: l, Raft: raft, Timings: timings(), Cut: w.cut, Blobs: w.blobs, Dial: host.Dial, Logger: w.log,
		Rules: w.rules, Receivers: w.receivers,
		Gossip: &gossip.Config{
			Name: id, Meta: gossip.Meta{Role: "coordinator", HTTP: l.Addr().String()}, Transport: host.Gossip(), Logger: w.log,
		},
	}
	for _, other := range w.ids {
		c.Peers = append(c.Peers, consensus.Peer{ID: other, Addr: other})
		if other != id {
			c.Join = append(c.Join, net.JoinHostPort(w.net.Host(other).IP, strconv.Itoa(httpPort)))
		}
	}
	if w.configure != nil {
		w.configure(&c)
	}
	if c.Raft == nil { // see raftOverTCP
		l := host.Listen(raftPort)
		dial := host.Dial
		if w.wrapRaftDial != nil {
			dial = w.wrapRaftDial(dial)
		}
		var err error
		if c.Raft, err = consensus.NewTransportOver(l, l.Addr().String(), dial, w.log); err != nil {
			w.t.Fatal(err)
		}
		for k, p := range c.Peers {
			c.Peers[k].Addr = net.JoinHostPort(w.net.Host(p.ID).IP, strconv.Itoa(raftPort))
		}
	}
	return c
}

// client returns a client that runs on the given host and may connect to any coordinator.
func (w *simCluster) client(host string) *client.Client { return w.clientOf(host, w.addrs...) }

// clientOf returns a client that runs on the given host and connects to the coordinators at addrs.
func (w *simCluster) clientOf(host string, addrs ...string) *client.Client {
	tr := &http.Transport{DialContext: w.net.Host(host).Dial}
	w.apis = append(w.apis, tr)
	return client.New(addrs, client.Options{HTTP: &http.Client{Transport: tr}, Actor: host, Patience: 5 * time.Second})
}

func (w *simCluster) startWorker(id string) {
	w.t.Helper()
	host := w.net.Host(id)
	api := w.client(id)
	c := worker.Config{
		ID: id, DataDir: filepath.Join(w.dir, id), API: api, Blobs: w.blobs, Listener: host.Listen(0),
		Dial: func(ctx context.Context, addr string) (net.Conn, error) { return host.Dial(ctx, "", addr) },
		Serve: func(context.Context) (net.Listener, string, error) {
			l := host.Listen(0)
			return l, l.Addr().String(), nil
		},
		Resources: wire.Resources{Cores: cmp.Or(w.cores, 2), MemoryMB: 1000}, Logger: w.log,
	}
	if w.configureWorker != nil {
		w.configureWorker(&c)
	}
	n, err := worker.Start(w.t.Context(), c)
	if err != nil {
		w.t.Fatal(err)
	}
	w.workers[id] = n
}

func (w *simCluster) close() {
	for _, n := range w.workers {
		if err := n.Close(); err != nil {
			w.t.Error(err)
		}
	}
	for _, n := range w.coordinators {
		if err := n.Close(); err != nil {
			w.t.Error(err)
		}
	}
	for _, tr := range w.apis {
		tr.CloseIdleConnections()
	}
	sleep(time.Minute) // let gossip's pending probes finish, because the simulated clock stops when the test returns
}

// dir returns a temporary directory. It prefers an in-memory file system, because thousands of syncs to a disk are
// slow.
func dir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "cohort-sim-") //nolint:usetesting // t.TempDir is on a disk
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // on failure, the directory stays in memory until the next boot
	return dir
}

// sleep waits on the simulated clock.
func sleep(d time.Duration) {
	<-time.After(d)
}

// leader waits until there is a leader, and returns its ID.
func (w *simCluster) leader() string {
	w.t.Helper()
	for range 600 {
		for id, n := range w.coordinators {
			if n.IsLeader() {
				return id
			}
		}
		sleep(100 * time.Millisecond)
	}
	w.t.Fatal("a minute without a leader")
	return ""
}

// graphJob returns the job file of a small graph of noop stages.
func graphJob(name string) string {
	return fmt.Sprintf(`name: %s
kind: graph
stages:
  - {name: top, kind: noop}
  - {name: left, kind: noop, after: [top], tasks: 2}
  - {name: right, kind: noop, after: [top]}
  - {name: bottom, kind: noop, after: [left, right]}
`, name)
}

// await waits until ok returns true, and fails the test after d of simulated time.
func (w *simCluster) await(what string, d time.Duration, ok func() bool) {
	w.t.Helper()
	poll.Every(100*time.Millisecond).Within(d).Until(w.t, what, ok)
}

// status returns a job, or a zero JobView if it cannot be read.
func (w *simCluster) status(api *client.Client, id string) wire.JobView {
	j, _, err := api.Job(w.t.Context(), id, 0, 0)
	if err != nil {
		return wire.JobView{}
	}
	return j
}

// awaitEqualStates waits until all coordinators have the same state.
func (w *simCluster) awaitEqualStates() {
	w.t.Helper()
	w.await("three equal states", time.Minute, func() bool {
		hashes := map[string]bool{}
		for _, n := range w.coordinators {
			hashes[n.State().Read().Hash()] = true
		}
		return len(hashes) == 1
	})
}

func TestSimulatedJob_FinishesAfterLeaderFailure(t *testing.T) {
	t.Parallel()
	s := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		w := newSimCluster(t, s)
		defer w.close()
		w.leader()
		w.startWorker("w1")
		api := w.client("laptop")
		r, err := api.Submit(t.Context(), graphJob("before"))
		if err != nil {
			t.Fatal(err)
		}
		lost := w.leader()
		w.net.Isolate(lost)
		start := time.Now()
		w.await("another leader", 20*time.Second, func() bool {
			for id, n := range w.coordinators {
				if id != lost && n.IsLeader() {
					return true
				}
			}
			return false
		})
		t.Logf("a new leader after %v", time.Since(start))
		w.await("the job", time.Minute, func() bool { return w.status(api, r.ID).Status == wire.Done })
		w.net.Heal(lost)
		w.awaitEqualStates()
	})
}

// Only "make soak" simulates the whole hour. Other runs end after eight minutes, or later if some kind of fault has not
// occurred yet.
func TestSimulatedCluster_SurvivesAnHourOfRandomFaults(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	s, length, enough := seedtest.Seed(t), 8*time.Minute, 20
	if isSoak() {
		length, enough = time.Hour, 50
	}
	synctest.Test(t, func(t *testing.T) {
		w := newSimCluster(t, s)
		defer w.close()
		w.leader()
		for _, id := range []string{"w1", "w2"} {
			w.startWorker(id)
		}
		api := w.client("laptop")
		chance := rand.New(rand.NewPCG(s, 1))
		w.net.Drop(0.02)
		acknowledged := map[string]string{} // job name → ID
		faults := map[string]int{}
		isEnough := func() bool {
			return len(acknowledged) >= enough && faults["leader"] > 0 && faults["worker"] > 0 && faults["restart"] > 0
		}
		for begin := time.Now(); time.Since(begin) < length || !isEnough() && time.Since(begin) < length+2*time.Hour; {
			name := fmt.Sprintf("job%d", len(acknowledged)+faults["submit"])
			if r, err := api.Submit(t.Context(), graphJob(name)); err == nil {
				acknowledged[name] = r.ID
			} else {
				faults["submit"]++
			}
			w.injectFault(chance, faults)
			sleep(time.Duration(chance.IntN(30_000)) * time.Millisecond)
		}
		for _, id := range append([]string{"w1", "w2"}, coordinatorIDs...) {
			w.net.Heal(id)
		}
		api = w.client("laptop")
		for name, id := range acknowledged {
			w.await("job "+name, 5*time.Minute, func() bool { return w.status(api, id).Status == wire.Done })
		}
		w.awaitEqualStates()
		w.checkNoDuplicates()
		t.Logf("%d jobs acknowledged and done; faults: %v", len(acknowledged), faults)
		if !isEnough() {
			t.Errorf("too little happened: %d jobs, %v", len(acknowledged), faults)
		}
	})
}

// injectFault injects a random fault in half of the calls, and heals it after several seconds.
func (w *simCluster) injectFault(chance *rand.Rand, faults map[string]int) {
	pause := time.Duration(1000+chance.IntN(12_000)) * time.Millisecond
	switch chance.IntN(8) {
	case 0:
		lost := w.leader()
		faults["leader"]++
		w.net.Isolate(lost)
		sleep(pause)
		w.net.Heal(lost)
	case 1:
		id := []string{"w1", "w2"}[chance.IntN(2)]
		faults["worker"]++
		w.net.Isolate(id)
		sleep(pause)
		w.net.Heal(id)
	case 2:
		id := coordinatorIDs[chance.IntN(3)]
		faults["restart"]++
		if err := w.coordinators[id].Close(); err != nil {
			w.t.Error(err)
		}
		delete(w.coordinators, id)
		w.net.Host(id).CloseRaft()
		sleep(pause)
		w.startCoordinator(id)
	case 3:
		id := []string{"w1", "w2"}[chance.IntN(2)]
		faults["worker-restart"]++
		if err := w.workers[id].Close(); err != nil {
			w.t.Error(err)
		}
		w.startWorker(id)
	}
}

// checkNoDuplicates checks that no job exists twice, although clients retry.
func (w *simCluster) checkNoDuplicates() {
	w.t.Helper()
	names := map[string]bool{}
	for _, j := range w.coordinators["c1"].State().Read().Jobs(nil, 0) {
		if names[j.Name] {
			w.t.Errorf("job %s exists twice", j.Name)
		}
		names[j.Name] = true
	}
}
