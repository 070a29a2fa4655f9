package leader

import (
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A worker that gossip reports as dead may only be slow. If other workers train with it, its lease ends early so that
// they can continue. Otherwise it keeps its full lease.
func TestLeases_GossipExpiresOnlyWorkersThatTrainWithOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newState(t)
		index := s.Read().Index()
		apply := func(n wire.Number, body any) {
			t.Helper()
			env, err := state.Envelope(n, body, "test", "")
			if err != nil {
				t.Fatal(err)
			}
			index++
			if out := s.Apply(index, env); out.Code != wire.OK {
				t.Fatal(out.Error)
			}
		}
		var placements []wire.Placement
		for _, id := range []string{"a", "b", "c"} {
			apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: id, Session: id, Resources: wire.Resources{Cores: 1}}})
		}
		train := wire.Stage{Name: "train", Kind: stagekind.Idle, Run: jobfile.Elastic, Tasks: 2, Min: 1}
		for job, nodes := range map[string][]string{"alone": {"a"}, "together": {"b", "c"}} {
			apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job}, Stages: []wire.Stage{train}})
			k := 0
			for task := range s.Read().Pending(job, "train") {
				if k < len(nodes) {
					placements = append(placements, wire.Placement{Task: task.ID, Node: nodes[k], Session: nodes[k], Granted: wire.Resources{Cores: 1}})
				}
				k++
			}
		}
		apply(wire.CmdAssign, wire.Assign{Placements: placements})
		l := newLeases(nil, s, 5*time.Second)
		lost := func() (ids string) {
			for _, n := range s.Read().Nodes(nil) {
				if _, over := l.findExpired(s.Read())[n]; over {
					ids += n.ID
				}
			}
			return ids
		}
		for _, id := range []string{"a", "b", "c"} {
			l.Registered(id)
		}
		l.recordGossip("a", false)
		l.recordGossip("b", false)
		for _, want := range []struct {
			after time.Duration
			ids   string
		}{{2 * time.Second, ""}, {time.Second, "b"}, {3 * time.Second, "abc"}} {
			<-time.After(want.after)
			if got := lost(); got != want.ids {
				t.Errorf("%v later %q are lost, want %q", want.after, got, want.ids)
			}
		}
		apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "a", Status: wire.NodeDown, Reason: "lost"})
		lost()
		l.Registered("b")
		if l.IsHeld("a") || !l.IsHeld("b") {
			t.Errorf("the lease of a worker that is down is held: %t, of one that is back: %t", l.IsHeld("a"), l.IsHeld("b"))
		}
	})
}

// A paused leader cannot receive renewals, so the pause must not expire its workers' leases.
func TestLeases_DoNotExpireWhileLeaderIsPaused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newState(t)
		env, err := state.Envelope(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "a", Session: "a"}}, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		s.Apply(s.Read().Index()+1, env)
		l := newLeases(nil, s, 5*time.Second)
		check := func() int {
			l.extendAfterPause()
			return len(l.findExpired(s.Read()))
		}
		l.Registered("a")
		check()
		<-time.After(time.Minute)
		if check() > 0 {
			t.Error("the worker is lost, though the leader was paused")
		}
		ticks := 0
		for ; check() == 0 && ticks < 100; ticks++ {
			<-time.After(tick)
		}
		if took := time.Duration(ticks) * tick; took < 4*time.Second || took > 6*time.Second {
			t.Errorf("a silent worker is lost after %v", took)
		}
	})
}
