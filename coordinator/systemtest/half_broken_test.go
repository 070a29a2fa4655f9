package systemtest

import (
	"context"
	"net/http"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/wire"
)

// halfFault is a fault that leaves a machine running, with the symptoms that an operator must see. The leader is c1.
type halfFault struct {
	name  string
	begin func(c *observedCluster) (end func())
	want  symptoms
}

func halfFaults() []halfFault {
	all := []string{"c1", "c2", "c3"}
	c1 := []string{"c1"}
	followers := []string{"c2", "c3"}
	c3 := []string{"c3"}
	return []halfFault{
		{
			name: "both followers cannot write",
			begin: func(c *observedCluster) func() {
				c.machines["c2"].disk.Fail(syscall.ENOSPC)
				c.machines["c3"].disk.Fail(syscall.ENOSPC)
				return c.machines.healDisks
			},
			want: symptoms{
				NotReady: all, RefuseWrites: all, RefuseTracking: all, NotServing: followers, RefusePredictions: followers,
				HasNoLeaderGauge: true, Notices: []string{"quorum-lost"}, EverFaulty: all, DoctorSeesOutage: true, Blamed: followers,
			},
		},
		{
			name: "a follower's Raft port is blocked",
			begin: func(c *observedCluster) func() {
				c.blocksRaftOfC3.Store(true)
				return func() { c.blocksRaftOfC3.Store(false) }
			},
			want: symptoms{
				NotReady: c3, RefuseWrites: c3, RefuseReads: c3, RefuseTracking: c3, RefuseSearches: c3,
				Notices: []string{"coordinator-lost"}, EverFaulty: c3, Blamed: c3,
			},
		},
		{
			name: "a follower's disk stalls",
			begin: func(c *observedCluster) func() {
				c.machines["c3"].disk.Freeze()
				return c.machines.healDisks
			},
			want: symptoms{
				NotReady: c3, NotServing: c3, RefusePredictions: c3, Notices: []string{"coordinator-lost", "disk-fault"}, EverFaulty: c3,
				Blamed: c3,
			},
		},
		{
			name: "all disks stall",
			begin: func(c *observedCluster) func() {
				for _, m := range c.machines {
					m.disk.Freeze()
				}
				return c.machines.healDisks
			},
			want: symptoms{
				NotReady: all, RefuseWrites: all, RefuseTracking: all, RefusePredictions: all, HasNoLeaderGauge: true,
				Notices: []string{"quorum-lost"}, EverFaulty: c1, DoctorSeesOutage: true, Blamed: all,
			},
		},
		{
			name: "a follower's packets vanish",
			begin: func(c *observedCluster) func() {
				c.net.Silence("c3")
				return func() { c.net.Heal("c3") }
			},
			// The follower cannot know that the others have a quorum, so it sends quorum-lost.
			want: symptoms{Silent: c3, Notices: []string{"coordinator-lost", "quorum-lost"}, Blamed: c3},
		},
		{
			name: "a firewall separates two workers", begin: (*observedCluster).separateWorkers,
			want: symptoms{Notices: []string{"link-broken"}, Blamed: []string{"w1", "w2"}},
		},
		{
			name: "all disks are slow",
			begin: func(c *observedCluster) func() {
				for _, m := range c.machines {
					m.disk.Delay(1500*time.Millisecond, 1900*time.Millisecond)
				}
				return c.machines.healDisks
			},
		},
		{
			name: "a coordinator with a new disk cannot copy the blobs", begin: (*observedCluster).stallJoin,
			want: symptoms{NotReady: c3, NotServing: c3, DoctorSeesTwo: true, Blamed: c3},
		},
		{
			name: "a lost coordinator was removed",
			begin: func(c *observedCluster) func() {
				c.removeLostCoordinator("c3")
				return func() { c.rejoin("c3", func(*coordinator.Config) {}) }
			},
			want: symptoms{Silent: c3, DoctorSeesTwo: true},
		},
		{
			name: "a coordinator cannot write job logs", begin: (*observedCluster).breakJobLogs,
			want: symptoms{DoctorSeesNoLogs: true, Blamed: c3},
		},
		{name: "overload", begin: (*observedCluster).overload, want: symptoms{Shed: c1}},
		{name: "rolling restart", begin: (*observedCluster).restartInTurn},
	}
}

func TestHalfBrokenCluster_ShowsItsFaultAndRecovers(t *testing.T) {
	t.Parallel()
	for _, fault := range halfFaults() {
		t.Run(fault.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := startObservedCluster(t)
				defer c.close()
				end := sync.OnceFunc(fault.begin(c))
				defer end()
				if d := cmp.Diff(fault.want, c.observeAfter(alertTime)); d != "" {
					t.Fatalf("during the fault (-want +got):\n%s", d)
				}
				end()
				sleep(time.Minute)
				c.forgetHistory()
				if d := cmp.Diff(symptoms{}, c.observeAfter(10*time.Second)); d != "" {
					t.Errorf("after the fault (-want +got):\n%s", d)
				}
			})
		})
	}
}

func TestStalledDiskOfLeader_FailsNoAttempt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startObservedCluster(t)
		defer c.close()
		defer c.machines.healDisks()
		c.buffersAudit.Store(true)
		c.machines["c1"].disk.Freeze()
		var attempts sync.WaitGroup
		for range 70 {
			attempts.Go(func() {
				if got := c.sendAttempt("c2"); got != http.StatusAccepted {
					t.Errorf("status = %d, want 202 from the next leader", got)
				}
			})
			sleep(100 * time.Millisecond)
		}
		attempts.Wait()
	})
}

// separateWorkers runs a divided pipeline on three workers, of which w1 and w2 cannot connect.
func (c *observedCluster) separateWorkers() (end func()) {
	c.cores = 1
	pipeline := &dividedCluster{simCluster: c.simCluster, api: c.client("laptop"), lakeDir: c.t.TempDir()}
	for _, id := range []string{"w1", "w2", "w3"} {
		pipeline.startReadyWorker(id)
	}
	c.net.Mute("w1", "w2")
	pipeline.addWeek(0)
	pipeline.submit(3, true)
	pipeline.awaitEnd(wire.Done)
	return func() { c.net.Heal("w1") }
}

// overload keeps the leader's admission queue full.
func (c *observedCluster) overload() (end func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var requests sync.WaitGroup
	leader := c.coordinators["c1"].Admission()
	for leader.LastShed() == 0 {
		requests.Go(func() {
			for ctx.Err() == nil {
				_, done, err := leader.Admit(ctx, admission.Students, false)
				sleep(4 * time.Second) // the work, which ends before its slot would expire, or the pause before a retry
				if err == nil {
					done()
				}
			}
		})
		synctest.Wait()
	}
	return func() {
		cancel()
		requests.Wait()
	}
}

// restartInTurn restarts each coordinator. The pause makes the leader's retries back off, but stays below the delay of
// coordinator-lost.
func (c *observedCluster) restartInTurn() (end func()) {
	for _, id := range c.ids {
		c.stopGracefully(id)
		c.writeFor(45 * time.Second)
		c.startCoordinator(id)
		c.await("the readiness of "+id, time.Minute, func() bool { return c.isReady(id) })
	}
	return func() {}
}
