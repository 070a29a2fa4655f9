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
func (t *tx) recordFailure(task *wire.Task, f wire.TaskFailure) *wire.Task {
	if t.level() < featurelevel.WorkerHealth {
		return task
	}
	f.At = t.now
	failures := append(slices.Clone(task.PastFailures()), f)
	failures = lastElements(failures, keptFailures)
	t.setTask(*task, func(task *wire.Task) { task.FailedOn = &failures })
	return t.task(task.ID)
}

// failureOf describes the failure of a running task.
func failureOf(task *wire.Task, c wire.TaskResult) wire.TaskFailure {
	return wire.TaskFailure{Node: task.Node, GPU: task.Granted.GPUs.First(), Suspect: c.Suspect}
}

// recordCrash records that a worker's process ended while it held the given tasks.
func (t *tx) recordCrash(node string, tasks []string) {
	for _, id := range tasks {
		task := t.task(id)
		if task == nil {
			continue
		}
		s := t.stage(task.Job, task.Stage)
		if !task.Status.Final() {
			t.recordFailure(task, wire.TaskFailure{Node: node, GPU: wire.NoGPU, Suspect: true, Crash: true})
			t.suspendIfFailingAlone(s, node)
		} else if task.Status == wire.Done && s.Run != jobfile.Elastic {
			t.addStrike(node, t.now, task) // the task succeeded elsewhere before the worker was back
		}
	}
}

// updateStrikesOnSuccess draws the conclusions from a task's success. It clears the strikes of the task's worker. If the task had
// failed on exactly one other worker, that worker gets a strike. Failures on several workers point to the job instead.
func (t *tx) updateStrikesOnSuccess(task *wire.Task, s *wire.Stage) {
	if n := t.node(task.Node); n != nil && n.Health.Strikes > 0 {
		t.setNode(*n, func(n *wire.Node) { n.Health.Strikes = 0 })
	}
	failures := task.PastFailures()
	if len(failures) == 0 || s.Run == jobfile.Elastic {
		return
	}
	last := failures[len(failures)-1]
	failedElsewhere := slices.ContainsFunc(failures, func(f wire.TaskFailure) bool { return f.Node != last.Node })
	if last.Suspect && last.Node != task.Node && !failedElsewhere {
		t.addStrike(last.Node, last.At, task)
	}
}

// addStrike gives a worker a strike, because a task that failed there at failedAt has succeeded elsewhere. A failure from
// before the previous strike does not count, so one incident is one strike however many tasks it hits.
func (t *tx) addStrike(node string, failedAt int64, task *wire.Task) {
	n := t.node(node)
	if n == nil || n.Health.Suspension != nil {
		return
	}
	if t.isRecent(n.Health.Struck) && failedAt <= n.Health.Struck {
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
		reason := fmt.Sprintf("%d tasks in a row failed or crashed there and succeeded on other workers, most recently %s",
			n.Health.Strikes, task.ID)
		t.suspendOnSuspicion(n, reason)
	}
}

// suspendOnSuspicion suspends a worker on suspicion, unless it is already suspended or is the last usable worker.
func (t *tx) suspendOnSuspicion(n *wire.Node, reason string) {
	_ = t.suspend(n, wire.NodeFault{Evidence: wire.EvidenceSuspicion, Reason: reason})
}

// suspendIfFailingAlone suspends a worker on which an elastic stage keeps failing, while the stage trains on a worker where it has
// not failed. Such a stage succeeds only at its end, which may be hours away.
func (t *tx) suspendIfFailingAlone(s *wire.Stage, node string) {
	if s.Run != jobfile.Elastic {
		return
	}
	failures, unaffected := t.compareMembers(s, node)
	round := firstRecord[wire.Round](t.Txn, tableRounds, "id", s.Job, s.Name)
	if failures < maxStrikes || round == nil {
		return
	}
	trainsElsewhere := slices.ContainsFunc(unaffected, func(task *wire.Task) bool { return round.Rank(task.ID) >= 0 })
	if trainsElsewhere {
		reason := fmt.Sprintf("stage %s/%s failed or crashed there %d times while it ran on other workers", s.Job, s.Name, failures)
		t.suspendOnSuspicion(t.node(node), reason)
	}
}

// isCausedByWorker reports whether a failure of an elastic stage repeats on one worker, while enough tasks run on other
// workers. It then must not use up the task's retries, which would fail the whole stage.
func (t *tx) isCausedByWorker(s *wire.Stage, f wire.TaskFailure) bool {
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
	for _, task := range tasks {
		for _, f := range task.PastFailures() {
			if !t.isRecent(f.At) {
				continue
			}
			affected[f.Node] = true
			if f.Node == node && f.Suspect {
				incidents[f.At] = true
			}
		}
	}
	unaffected = slices.DeleteFunc(tasks, func(task *wire.Task) bool { return task.Status != wire.Running || affected[task.Node] })
	return len(incidents), unaffected
}
