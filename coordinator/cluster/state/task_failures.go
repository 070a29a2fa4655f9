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

// isRecent reports whether a time on the leader's clock is within healthMemory of now. It accepts a difference in
// either direction, because the clock may have been set back.
func (t *tx) isRecent(when int64) bool { return max(t.now-when, when-t.now) <= healthMemory }

// recordFailure appends a failure to a task's history, which keeps the newest keptFailures entries. It returns the
// updated task. Below featurelevel.WorkerHealth it returns the task unchanged.
func (t *tx) recordFailure(task *wire.Task, failure wire.TaskFailure) *wire.Task {
	if t.level() < featurelevel.WorkerHealth {
		return task
	}
	failure.At = t.now
	failures := append(slices.Clone(task.PastFailures()), failure)
	failures = lastElements(failures, keptFailures)
	t.setTask(*task, func(task *wire.Task) { task.FailedOn = &failures })
	return t.task(task.ID)
}

// failureOf describes the failure of a running task.
func failureOf(task *wire.Task, c wire.TaskResult) wire.TaskFailure {
	if c.LacksSecret {
		return wire.TaskFailure{Node: task.Node, GPU: wire.NoGPU} // the retry must avoid the worker's other GPUs too
	}
	return wire.TaskFailure{Node: task.Node, GPU: task.Granted.GPUs.First(), Suspect: c.Suspect}
}

// recordCrash records that a worker's process ended while it held the given tasks. Each unfinished task records a
// failure on that worker. A task that has since succeeded elsewhere gives the worker a strike, unless its stage is
// elastic.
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

// updateStrikesOnSuccess updates the workers' strikes after a task has succeeded. It clears the strikes of the task's
// worker. Another worker gets a strike if all of the task's failures happened there, and the worker may have caused the
// last failure. Failures on several workers point to the job instead.
//
// Tasks of elastic stages give no strikes; see suspendIfFailingAlone. Any success restarts the stage's count of crashes.
func (t *tx) updateStrikesOnSuccess(task *wire.Task, s *wire.Stage) {
	t.clearInterruptions(s.Job, s.Name)
	if n := t.node(task.Node); n != nil && n.Health.Strikes > 0 {
		t.setNode(*n, func(n *wire.Node) { n.Health.Strikes = 0 })
	}
	failures := task.PastFailures()
	if len(failures) == 0 || s.Run == jobfile.Elastic {
		return
	}
	last := failures[len(failures)-1]
	failedOnSeveralWorkers := slices.ContainsFunc(failures, func(f wire.TaskFailure) bool { return f.Node != last.Node })
	if last.Suspect && last.Node != task.Node && !failedOnSeveralWorkers {
		t.addStrike(last.Node, last.At, task)
	}
}

// addStrike gives a worker a strike, because a task that failed there at failedAt has succeeded elsewhere. A failure
// from before the previous strike does not count, so one incident is one strike however many tasks it hits. Strikes
// expire after healthMemory without a new strike. At maxStrikes, the worker is suspended on suspicion.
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

// suspendIfFailingAlone suspends a worker on which an elastic stage has recently failed at least maxStrikes times. It
// does so only if the stage's round has a member on a worker without recent failures. Strikes do not work for an
// elastic stage, because they need a task to succeed, and that may be hours away.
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

// isCausedByWorker reports whether a failure of an elastic stage should be blamed on its worker. That is so if the
// stage has failed there more than once, while at least its minimum number of tasks run on workers without recent
// failures. Such a failure must not use up the task's retries, because that would fail the whole stage.
func (t *tx) isCausedByWorker(s *wire.Stage, f wire.TaskFailure) bool {
	if s.Run != jobfile.Elastic || !f.Suspect {
		return false
	}
	failures, unaffected := t.compareMembers(s, f.Node)
	return failures > 1 && len(unaffected) >= max(s.Min, 1)
}

// compareMembers compares a worker with the other workers of a stage. failures is the number of the stage's recent
// failures that this worker may have caused. unaffected lists the stage's running tasks on other workers where the
// stage has not failed recently.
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
