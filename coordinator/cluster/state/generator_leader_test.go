package state_test

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/periodic"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// roundMillis is the time between two rounds of the leader. It outlasts the backoff of every task.
const roundMillis = state.MaxPause

// runLeader advances the clock, and proposes the real scheduler's decisions about workers, studies, rollouts and tasks.
func (g *generator) runLeader() {
	g.now += roundMillis
	g.proposeAll(placement.ResumeWorkers(g.view(), g.now))
	g.proposeAll(expand.Trials(g.view(), map[string]expand.StudyProgress{}))
	noTraffic := func(string) map[int]wire.LiveStats { return nil }
	rollouts, _, _ := rollout.Decide(g.view(), g.now, noTraffic, rollout.Health{})
	g.proposeAll(rollouts)
	assignments, _, _ := placement.Decide(g.view(), g.now, placement.Queue{})
	g.proposeAll(assignments)
}

// runSchedules proposes the real scheduler's decisions about schedules and backfills.
func (g *generator) runSchedules() {
	g.proposeAll(periodic.Rewinds(g.view(), g.now))
	due, _ := periodic.Due(g.view(), g.now, "")
	g.proposeAll(due)
}

func (g *generator) proposeAll(decisions []scheduler.Decision) {
	for _, d := range decisions {
		g.propose(d.Number, d.Body)
	}
}

// finishJobs checks that every job except a deployment's ends, once the workers are healthy and users do nothing more.
func (g *generator) finishJobs() {
	const maxRounds = 100
	for _, n := range g.view().Nodes(nil) {
		g.registerWorker(n.ID)
	}
	isServing := func(j *wire.Job) bool { return j.Kind == string(stagekind.Serve) }
	var open []*wire.Job
	for range maxRounds {
		g.runLeader()
		g.runWorkers(g.succeed)
		open = slices.DeleteFunc(g.view().OpenJobs(), isServing)
		if len(open) == 0 {
			return
		}
	}
	g.t.Fatalf("job %s is still %s after %d rounds without faults: %s", open[0].ID, open[0].Status, maxRounds, open[0].Reason)
}

func (g *generator) drawWorker() *wire.Node { return draw(g, g.view().Nodes(nil)...) }

// registerWorker registers a new process of a worker.
func (g *generator) registerWorker(id string) {
	g.propose(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: id, Addr: id + ":1", Session: g.newID("session"), Process: g.newID("process"), CleanStart: g.oneIn(4),
		Resources: wire.Resources{Cores: 16, MemoryMB: 1 << 20}, Stages: stagekind.Versions(),
	}})
}

// restartWorker restarts an unusable worker if there is one, and otherwise any worker.
func (g *generator) restartWorker() {
	worker := g.drawWorker()
	for _, n := range g.view().Nodes(nil) {
		if !n.Usable() {
			worker = n
		}
	}
	g.registerWorker(worker.ID)
}

// crashWorkers restarts every worker that runs a task of one job, several times in a row.
func (g *generator) crashWorkers() {
	job := drawRecord(g, g.view().OpenJobs()).ID
	belongsToJob := func(task *wire.Task) bool { return task.Job == job }
	for range g.random.IntN(7) {
		for _, n := range g.view().Nodes(nil) {
			if slices.ContainsFunc(g.view().TasksOf(nil, n.ID), belongsToJob) {
				g.registerWorker(n.ID)
			}
		}
		g.runLeader()
	}
}

// disturbWorker loses, drains, removes or suspends a worker.
func (g *generator) disturbWorker() {
	n := g.drawWorker()
	if g.oneIn(2) {
		g.propose(wire.CmdNodeStatus, wire.SetNodeStatus{Node: n.ID, Status: draw(g, wire.NodeDown, wire.NodeDraining)})
		if len(g.view().Nodes(nil)) > 2 && g.oneIn(3) {
			g.propose(wire.CmdRemoveNodes, wire.RemoveNodes{Nodes: []string{n.ID}})
		}
		return
	}
	evidence := draw(g, wire.EvidenceSuspicion, wire.EvidenceCheck, wire.EvidenceProof)
	g.propose(wire.CmdSuspendNode, wire.SuspendNode{Node: n.ID, Session: n.Session, NodeFault: wire.NodeFault{Evidence: evidence}})
}
