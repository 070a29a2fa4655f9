package state

import (
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file records the crashes of a stage's workers, and stage_crash_limits.go has the rules that use the records. A crash
// is recorded in two steps. What a worker ran is known when the worker is lost, but the cause is known only when it returns.

// recordInterruptions adds an interruption to each stage that runs on a worker that is about to lose its tasks.
func (t *tx) recordInterruptions(n *wire.Node) {
	if t.level() < featurelevel.CrashLimits {
		return
	}
	inProcess := stageSet{}
	for _, member := range t.workersOfProcess(n) {
		for _, task := range t.firstTaskPerStage(member.ID) {
			inProcess.add(task)
		}
	}
	for _, task := range t.firstTaskPerStage(n.ID) {
		s := t.stage(task.Job, task.Stage)
		added := wire.Interruption{
			Node: n.ID, Index: t.index, Assigned: task.Token, Oldest: t.oldestMemberToken(s, task), Alone: len(inProcess) == 1,
		}
		kept := slices.DeleteFunc(slices.Clone(s.Interruptions), isUnconfirmedOn(n.ID))
		t.setStage(*s, func(s *wire.Stage) { s.Interruptions = append(kept, added) })
	}
}

// isUnconfirmedOn returns a predicate for a worker's interruption that is not known to be a crash. A stage has at most one
// such interruption per worker.
func isUnconfirmedOn(node string) func(wire.Interruption) bool {
	return func(i wire.Interruption) bool { return i.Node == node && !i.Crash }
}

// workersOfProcess returns the workers that run in the same process as n, including n.
func (t *tx) workersOfProcess(n *wire.Node) []*wire.Node {
	if n.Group == "" {
		return []*wire.Node{n}
	}
	return slices.DeleteFunc(t.view().Nodes(nil), func(other *wire.Node) bool { return other.Group != n.Group })
}

// firstTaskPerStage returns one task of each stage that runs on a worker. It omits services.
func (t *tx) firstTaskPerStage(node string) (tasks []*wire.Task) {
	seen := stageSet{}
	for _, task := range t.view().TasksOf(nil, node) {
		isFirst := !seen[stageID{job: task.Job, name: task.Stage}]
		if isFirst && t.stage(task.Job, task.Stage).Run != jobfile.Service {
			tasks = append(tasks, task)
		}
		seen.add(task)
	}
	return tasks
}

// oldestMemberToken returns the value of wire.Interruption.Oldest for a running task.
func (t *tx) oldestMemberToken(s *wire.Stage, task *wire.Task) uint64 {
	oldest := task.Token
	if s.Run == jobfile.Elastic {
		for member := range t.view().RunningTasks(s.Job, s.Name) {
			oldest = min(oldest, member.Token)
		}
	}
	return oldest
}

// confirmCrash records that a worker lost the given tasks because its process crashed. It fails each task whose stage has
// reached the limit of crashes.
func (t *tx) confirmCrash(node string, tasks []string) {
	for _, id := range tasks {
		task := t.task(id)
		if task == nil || task.Status.Final() {
			continue
		}
		s := *t.stage(task.Job, task.Stage)
		k := slices.IndexFunc(s.Interruptions, isUnconfirmedOn(node))
		if k < 0 {
			continue // the stage is a service or has made progress, or another of its tasks has confirmed the crash
		}
		s.Interruptions = slices.Clone(s.Interruptions)
		s.Interruptions[k].Crash = true
		t.setStage(s, noChange)
		if t.view().hasReachedCrashLimit(&s) {
			t.failCrashingTask(task, describeCrashes(&s, t.node(node)))
		}
	}
}

// describeCrashes returns the error of a stage that has reached the limit of crashes. last is the worker that crashed last.
func describeCrashes(s *wire.Stage, last *wire.Node) string {
	worker := last.ID
	if last.Resources.MemoryMB > 0 {
		worker += ", which has " + formatMemory(last.Resources.MemoryMB)
	}
	return fmt.Sprintf("workers crashed %d times while they ran this stage, most recently %s. The likely cause is a lack of memory: "+
		"retry the job on a worker with more memory, or use less data or a smaller model", len(crashesOf(s)), worker)
}

// failCrashingTask fails a task regardless of its remaining retries.
func (t *tx) failCrashingTask(task *wire.Task, reason string) {
	t.setTask(*task, func(task *wire.Task) {
		task.Status = wire.Failed
		task.Reason = reason
		task.Error = reason
		task.Cause = wire.CauseTask
		task.Token = 0
	})
	t.advance(task.Job, task.Stage)
}

// clearInterruptions restarts the count of crashes of a stage that has made progress.
func (t *tx) clearInterruptions(job, stage string) {
	if s := t.stage(job, stage); len(s.Interruptions) > 0 {
		t.setStage(*s, func(s *wire.Stage) { s.Interruptions = nil })
	}
}
