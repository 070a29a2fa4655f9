package placement_test

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// platform is a cluster that serves many models. It starts with the nodes n1 and n2.
type platform struct {
	*schedulertest.Traffic
	memory     placement.Moves
	faults     placement.ReplicaFaults
	firewalled bool // if true, probes get no response
	moved      int  // number of moves so far
}

func newPlatform(t *testing.T) *platform {
	t.Helper()
	return &platform{Traffic: schedulertest.NewTraffic(t, 0), faults: placement.ReplicaFaults{Probing: map[string]bool{}}}
}

// deploy registers a version of a course's model, and starts its rollout.
func (p *platform) deploy(course, version, replicas int, cacheMB int64) {
	p.T.Helper()
	model := fmt.Sprint("course", course)
	id := fmt.Sprint(model, "-", version)
	p.Register(model, "train-"+id, "w-"+id, 0.8)
	v, _ := p.Store.Read().Version(nil, model, version)
	spec := jobfile.DefaultDeploy()
	spec.Replicas = replicas
	spec.CacheMB = cacheMB
	job, stages, err := expand.Serve(v, p.Public.Public, spec, id)
	if err != nil {
		p.T.Fatal(err)
	}
	p.Must(wire.CmdStartDeployment, wire.StartDeployment{Model: model, Version: version, Spec: spec, Auto: true, Job: job, Stages: stages})
}

// deployAll rolls out the first version of several courses at the same time.
func (p *platform) deployAll(courses, replicas int, cacheMB int64) {
	p.T.Helper()
	for k := range courses {
		p.deploy(k, 1, replicas, cacheMB)
	}
	p.run(10 * time.Second)
}

// run makes the leader's decisions once a second.
func (p *platform) run(d time.Duration) {
	p.T.Helper()
	for end := p.Now + d.Milliseconds(); p.Now < end; p.Now += 1000 {
		p.Roll()
		var decisions []scheduler.Decision
		decisions, _, p.memory = placement.MoveReplicas(p.Store.Read(), p.Now, p.faults, p.memory)
		for _, d := range decisions {
			p.Must(d.Number, d.Body)
			if d.Number == wire.CmdMoveReplica {
				p.moved++
			}
		}
		for _, addr := range p.memory.ToProbe {
			p.faults.Probing[addr] = p.firewalled
		}
		p.Decide()
		for _, n := range p.Store.Read().Nodes(nil) {
			for _, k := range p.Store.Read().TasksOf(nil, n.ID) {
				if k.Addr == "" {
					p.Must(wire.CmdTaskReady, wire.TaskReady{Task: k.ID, Token: k.Token, Addr: k.Node + ":" + k.ID})
				}
			}
		}
	}
}

func (p *platform) wants(replicas string, moves int) {
	p.T.Helper()
	if got := (&moving{cluster: &cluster{p.Cluster}}).on(); got != replicas || p.moved != moves {
		p.T.Errorf("replicas are on %q after %d moves, want %q after %d", got, p.moved, replicas, moves)
	}
}

func TestDecide_SpreadsReplicasOfAllModels(t *testing.T) {
	p := newPlatform(t)
	p.Node("n3", 16)
	p.deployAll(9, 1, 0)
	p.wants("n1 3, n2 3, n3 3", 0)

	// Each new version joins its predecessor, which stays for a rollback.
	for _, course := range []int{8, 5, 2} {
		p.deploy(course, 2, 1, 0)
		p.run(10 * time.Second)
	}
	p.wants("n1 3, n2 6, n3 3", 0)
}

func TestMoveReplicas_SpreadsModelsOntoNewNodes(t *testing.T) {
	p := newPlatform(t)
	p.deployAll(12, 2, 0)
	p.Node("n3", 4)
	p.Node("n4", 4)
	p.run(time.Minute)
	p.wants("n1 6, n2 6, n3 6, n4 6", 12)
	for _, d := range p.Store.Read().Deployments(nil) {
		if addrs := p.Store.Read().Replicas(d.Model)[1]; len(addrs) != 2 || addrs[0][:2] == addrs[1][:2] {
			t.Errorf("%s serves at %v, want two different nodes", d.Model, addrs)
		}
	}
}

func TestMoveReplicas_RespectsMemoryOfTarget(t *testing.T) {
	p := newPlatform(t)
	p.deployAll(9, 1, 600)
	small := wire.Node{ID: "n3", Session: "s", Resources: wire.Resources{Cores: 4, MemoryMB: 1000}, Stages: stagekind.Versions()}
	p.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: small})
	p.run(time.Minute)
	p.wants("n1 4, n2 4, n3 1", 1)
}

func TestMoveReplicas_KeepsReplicaUntilReplacementResponds(t *testing.T) {
	p := newPlatform(t)
	p.deployAll(30, 1, 0)
	p.firewalled = true
	p.Node("n3", 4)
	p.run(time.Minute)
	p.wants("n1 15, n2 15, n3 8", 8)

	p.firewalled = false
	clear(p.faults.Probing)
	p.run(time.Minute)
	p.wants("n1 10, n2 10, n3 10", 10)
}

func TestMoveReplicas_DoesNotReturnToFaultyNodeAtOnce(t *testing.T) {
	p := newPlatform(t)
	p.deployAll(2, 1, 0)
	p.faults.Unreachable = map[string]bool{p.Store.Read().TasksOf(nil, "n2")[0].Addr: true}
	p.run(5 * time.Minute)
	p.wants("n1 2", 1)
	p.faults.Unreachable = nil
	p.run(6 * time.Minute)
	p.wants("n1 1, n2 1", 2)
}
