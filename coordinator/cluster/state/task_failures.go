package state

import (
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	// maxStrikes is how often work must fail on a worker, while it succeeds elsewhere, for the worker to be suspended.
	maxStrikes = 3
	// keptFailures is the number of its newest failures that a task records.
	keptFailures = 8
)

// isRecent reports whether a time on the leader's clock is within healthMemory of now. The clock may have been set back.
func (t *tx) isRecent(when int64) bool { return max(t.now-when, when-t.now) <= healthMemory }

// recordFailure adds a failure to a task's record, and returns the changed task.
func (t *tx) recordFailure(k *wire.Task, f wire.TaskFailure) *wire.Task {
	if t.level() < featurelevel.WorkerHealth {
		return k
	}
	f.At = t.now
	all := append(slices.Clone(k.PastFailures()), f)
	kept := all[max(len(all)-keptFailures, 0):]
	t.setTask(*k, func(k *wire.Task) { k.FailedOn = &kept })
	return t.task(k.ID)
}

// failureOf describes the failure of a running task.
func failureOf(k *wire.Task, c wire.TaskResult) wire.TaskFailure {
	return wire.TaskFailure{Node: k.Node, GPU: k.Granted.GPUs.First(), Suspect: c.Suspect}
}

// recordCrash records that a worker's process ended while it held the given tasks.
func (t *tx) recordCrash(node string, tasks []string) {
	for _, id := range tasks {
		k := t.task(id)
		if k == nil {
			continue
		}
		s := t.stage(k.Job, k.Stage)
		if !k.Status.Final() {
			t.recordFailure(k, wire.TaskFailure{Node: node, GPU: wire.NoGPU, Suspect: true, Crash: true})
			t.judgeMember(s, node)
		} else if k.Status == wire.Done && s.Run != jobfile.Elastic {
			t.strike(node, t.now, k) // the task succeeded elsewhere before the worker was back
		}
	}
}

// judgeSuccess draws the conclusions from a task's success. It clears the strikes of the task's worker. If the task had
// failed on exactly one other worker, that worker gets a strike. Failures on several workers point to the job instead.
func (t *tx) judgeSuccess(k *wire.Task, s *wire.Stage) {
	if n := t.node(k.Node); n != nil && n.Health.Strikes > 0 {
		t.setNode(*n, func(n *wire.Node) { n.Health.Strikes = 0 })
	}
	failures := k.PastFailures()
	if len(failures) == 0 || s.Run == jobfile.Elastic {
		return
	}
	last := failures[len(failures)-1]
	failedElsewhere := slices.ContainsFunc(failures, func(f wire.TaskFailure) bool { return f.Node != last.Node })
	if last.Suspect && last.Node != k.Node && !failedElsewhere {
		t.strike(last.Node, last.At, k)
	}
}

// strike counts against a worker that task k, which failed there at the given time, has succeeded elsewhere. A failure
// from before the previous strike does not count, so one incident is one strike however many tasks it hits.
func (t *tx) strike(node string, failed int64, k *wire.Task) {
	n := t.node(node)
	if n == nil || n.Health.Suspension != nil {
		return
	}
	if t.isRecent(n.Health.Struck) && failed <= n.Health.Struck {
		return
	}
	t.setNode(*n, func(n *wire.Node) {
		if !t.isRecent(n.Health.Struck) {
			n.Health.Strikes = 0
		}
		n.Health.Strikes++
		n.Health.Struck = t.now
	})
	n = t.node(node)
	if n.Health.Strikes >= maxStrikes {
		t.suspect(n, fmt.Sprintf("%d tasks in a row failed or crashed there and succeeded on other workers, most recently %s", n.Health.Strikes, k.ID))
	}
}

// suspect suspends a worker on suspicion, unless it is already suspended or is the last usable worker.
func (t *tx) suspect(n *wire.Node, reason string) {
	_ = t.suspend(n, wire.NodeFault{Evidence: wire.EvidenceSuspicion, Reason: reason})
}

// judgeMember suspends a worker on which an elastic stage keeps failing, while the stage trains on a worker where it has
// not failed. Such a stage succeeds only at its end, which may be hours away.
func (t *tx) judgeMember(s *wire.Stage, node string) {
	if s.Run != jobfile.Elastic {
		return
	}
	failures, unaffected := t.compareMembers(s, node)
	round := firstRecord[wire.Round](t.Txn, tableRounds, "id", s.Job, s.Name)
	if failures < maxStrikes || round == nil {
		return
	}
	if slices.ContainsFunc(unaffected, func(k *wire.Task) bool { return round.Rank(k.ID) >= 0 }) {
		t.suspect(t.node(node), fmt.Sprintf("stage %s/%s failed or crashed there %d times while it ran on other workers", s.Job, s.Name, failures))
	}
}

// isWorkersFailure reports whether a failure of an elastic stage repeats on one worker, while enough tasks run on other
// workers. It then must not use up the task's retries, which would fail the whole stage.
func (t *tx) isWorkersFailure(s *wire.Stage, f wire.TaskFailure) bool {
	if s.Run != jobfile.Elastic || !f.Suspect {
		return false
	}
	failures, unaffected := t.compareMembers(s, f.Node)
	return failures > 1 && len(unaffected) >= max(s.Min, 1)
}

// compareMembers returns the number of a stage's recent failures that a worker may have caused, and the stage's running
// tasks on the workers where it has not failed recently.
func (t *tx) compareMembers(s *wire.Stage, node string) (failures int, unaffected []*wire.Task) {
	tasks := t.tasks(s.Job, s.Name)
	incidents := map[int64]bool{} // by time, because one crash may hit several tasks
	affected := map[string]bool{node: true}
	for _, k := range tasks {
		for _, f := range k.PastFailures() {
			if !t.isRecent(f.At) {
				continue
			}
			affected[f.Node] = true
			if f.Node == node && f.Suspect {
				incidents[f.At] = true
			}
		}
	}
	return len(incidents), slices.DeleteFunc(tasks, func(k *wire.Task) bool { return k.Status != wire.Running || affected[k.Node] })
}
