package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/wire"
)

// machine is the hardware of a simulated coordinator.
type machine struct {
	disk  *simnet.Disk
	full  atomic.Bool
	clock atomic.Int64 // offset of the clock from the true time, in nanoseconds
}

// machines holds the machines of c1 to c3, by ID.
type machines map[string]*machine

func newMachines(seed uint64) machines {
	all := machines{}
	for k, id := range coordinatorIDs {
		all[id] = &machine{disk: simnet.NewDisk(seed + uint64(k))}
	}
	return all
}

// install configures a coordinator to use its machine's clock and disk.
func (all machines) install(c *coordinator.Config) {
	m := all[c.ID]
	c.Now = func() time.Time { return time.Now().Add(time.Duration(m.clock.Load())) }
	c.Disk, c.DiskProbe, c.DiskFull = m.disk.Wrap, m.disk, m.full.Load
}

func (all machines) healDisks() {
	for _, m := range all {
		m.disk.Heal()
	}
}

type raftTransport interface {
	raft.Transport
	raft.WithPreVote
	io.Closer
}

// lossyTransport drops the Raft messages that contain log entries while its flag is set. It still delivers heartbeats.
type lossyTransport struct {
	raftTransport
	loses *atomic.Bool
}

func (t lossyTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, r *raft.AppendEntriesRequest, got *raft.AppendEntriesResponse) error {
	if len(r.Entries) > 0 && t.loses.Load() {
		return simnet.ErrLost
	}
	return t.raftTransport.AppendEntries(id, to, r, got)
}

// withMachines runs a test on a cluster with the given number of coordinators and the default timings. The leader is
// c1.
func withMachines(t *testing.T, size int, test func(t *testing.T, w *simCluster, m machines), change ...func(*coordinator.Config)) {
	t.Helper()
	var m machines
	install := func(c *coordinator.Config) {
		if m == nil { // the machines must be created inside the synctest bubble
			m = newMachines(1)
		}
		m.install(c)
		c.Timings = consensus.DefaultTimings()
	}
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		defer m.healDisks()
		for _, id := range coordinatorIDs[1:size] {
			w.addCoordinator(id)
		}
		w.await("the feature level", time.Minute, func() bool { return w.coordinators["c1"].State().Read().Level() == wire.FeatureLevel })
		test(t, w, m)
	}, append(change, install)...)
}

// through returns a client that uses only the given coordinator.
func (w *simCluster) through(id string) *client.Client {
	return w.clientOf("person", w.net.Host(id).IP+":80")
}

// readiness returns the status and the body of a coordinator's /ready.
func (w *simCluster) readiness(id string) (int, string) {
	w.t.Helper()
	transport := &http.Transport{DialContext: w.net.Host("person").Dial}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, "http://"+w.net.Host(id).IP+"/ready", nil)
	if err != nil {
		w.t.Fatal(err)
	}
	reply, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err.Error()
	}
	body, err := io.ReadAll(reply.Body)
	if err := errors.Join(err, reply.Body.Close()); err != nil {
		w.t.Fatal(err)
	}
	return reply.StatusCode, string(body)
}

func (w *simCluster) isReady(id string) bool {
	status, _ := w.readiness(id)
	return status == http.StatusOK
}

// writes reports whether an attempt is acknowledged within a second.
func writes(ctx context.Context, api *client.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := api.SendAttempts(ctx, "", "ann", []wire.Attempt{{ID: fmt.Sprint(time.Now().UnixNano()), Skill: "1"}})
	return err == nil
}

func TestSickDisk_MovesLeadershipToAnotherCoordinator(t *testing.T) {
	t.Parallel()
	for reason, sicken := range map[string]func(*machine){
		"stalled":            func(m *machine) { m.disk.Freeze() },
		"is full":            func(m *machine) { m.full.Store(true) },
		"input/output error": func(m *machine) { m.disk.Fail(syscall.EIO) },
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			withMachines(t, 3, func(t *testing.T, w *simCluster, m machines) {
				sicken(m["c1"])
				api, began := w.through("c2"), time.Now()
				w.await("a write under another leader", 15*time.Second, func() bool { return writes(t.Context(), api) && w.leader() != "c1" })
				t.Logf("writes resumed after %v of simulated time", time.Since(began))
				sleep(time.Minute)
				if status, body := w.readiness("c1"); status != http.StatusServiceUnavailable || !strings.Contains(body, reason) {
					t.Errorf("/ready of c1 = %d %s, want 503 with %q", status, body, reason)
				}
				if !w.isReady("c2") || !w.isReady("c3") || !writes(t.Context(), api) {
					t.Error("the healthy coordinators are not ready")
				}
				if _, _, err := w.through("c1").Blobs().Put(t.Context(), strings.NewReader("upload")); err != nil {
					t.Errorf("an upload through the sick coordinator: %v", err)
				}
				if !w.hasBlob("c2", "upload") || !w.hasBlob("c3", "upload") {
					t.Error("the healthy coordinators do not have the upload")
				}
				m["c1"].full.Store(false)
				m.healDisks()
				w.await("the recovery of c1", time.Minute, func() bool { return w.isReady("c1") })
				w.awaitEqualStates()
			}, raftOverTCP)
		})
	}
}

func TestSickDisk_KeepsLeaderIfNoCoordinatorIsHealthier(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " coordinators"), func(t *testing.T) {
			t.Parallel()
			withMachines(t, size, func(t *testing.T, w *simCluster, m machines) {
				for _, one := range m {
					one.disk.Delay(7*time.Second, 9*time.Second)
				}
				api := w.through("c1")
				for range 100 {
					if writes(t.Context(), api); !w.coordinators["c1"].IsLeader() {
						t.Fatal("c1 has lost the leadership although all disks are slow")
					}
				}
				m.healDisks()
				w.await("a write", 30*time.Second, func() bool { return writes(t.Context(), api) })
			}, raftOverTCP)
		})
	}
}

func TestWatchdog_ReplacesALeaderWithoutProgress(t *testing.T) {
	t.Parallel()
	var loses atomic.Bool
	withMachines(t, 3, func(t *testing.T, w *simCluster, _ machines) {
		loses.Store(true)
		api := w.through("c2")
		w.await("a write", 2*time.Minute, func() bool {
			loses.Store(loses.Load() && w.coordinators["c1"].IsLeader())
			return writes(t.Context(), api)
		})
	}, func(c *coordinator.Config) { c.Raft = lossyTransport{c.Raft.(raftTransport), &loses} })
}

func TestReadsWithPOST_VerifyTheLeadership(t *testing.T) {
	t.Parallel()
	withMachines(t, 3, func(t *testing.T, w *simCluster, _ machines) {
		api := w.through("c1")
		if _, err := api.Standings(t.Context(), "", "ann"); err != nil {
			t.Fatal(err)
		}
		w.net.Isolate("c2")
		w.net.Isolate("c3")
		if _, err := api.Standings(t.Context(), "", "ann"); err == nil {
			t.Error("a leader without a quorum has served a class")
		}
	})
}

// An election needs no new log entry, so coordinators with full disks can elect a leader that never commits anything.
func TestSickDisk_IsReportedByLeaderThatCannotCommit(t *testing.T) {
	t.Parallel()
	var loses atomic.Bool
	withMachines(t, 3, func(t *testing.T, w *simCluster, m machines) {
		loses.Store(true)
		for _, one := range m {
			one.full.Store(true)
		}
		w.stopCoordinator("c1", false)
		w.startCoordinator("c1")
		sleep(time.Minute)
		for _, id := range coordinatorIDs {
			_, err := w.through(id).Nodes(t.Context())
			want := "the disk of c1, c2, c3 is full"
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error through %s = %v, want %q", id, err, want)
			}
		}
		loses.Store(false)
		for _, one := range m {
			one.full.Store(false)
		}
		api := w.through("c1")
		w.await("a write", time.Minute, func() bool { return writes(t.Context(), api) })
	}, func(c *coordinator.Config) { c.Raft = lossyTransport{c.Raft.(raftTransport), &loses} })
}
