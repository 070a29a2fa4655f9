package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/phrase"
)

// TaskID returns the id of a stage's task with the given index, counted from 0.
func TaskID(job, stage string, index int) string { return fmt.Sprintf("%s/%s/%d", job, stage, index) }

// assign assigns tasks to nodes. A gang's placements are all-or-nothing. Otherwise assign applies the placements that
// are still valid, and rejects the command only if none is.
func (t *tx) assign(c wire.Assign) (string, *wire.Error) {
	if len(c.Placements) == 0 {
		return "", refuseWith(wire.CodeInvalid, "an assignment needs at least one placement")
	}
	placed := 0
	var lastErr *wire.Error
	changed := stageSet{}
	for _, p := range c.Placements {
		if err := t.assignTask(p, c.Gang); err != nil {
			if c.Gang {
				return "", err
			}
			lastErr = err
			continue
		}
		placed++
		changed.add(t.task(p.Task))
	}
	if placed == 0 {
		return "", lastErr
	}
	if c.Gang {
		if err := t.formGang(c.Placements); err != nil {
			return "", err
		}
	}
	t.advanceStages(changed)
	return "", nil
}

// stageID identifies a stage.
type stageID struct{ job, name string }

// stageSet is a set of stages.
type stageSet map[stageID]bool

// add adds the stage of a task.
func (set stageSet) add(task *wire.Task) { set[stageID{job: task.Job, name: task.Stage}] = true }

// advanceStages advances the stages in sorted order, so that all replicas reach the same state.
func (t *tx) advanceStages(set stageSet) {
	byJobAndName := func(a, b stageID) int { return cmp.Or(cmp.Compare(a.job, b.job), cmp.Compare(a.name, b.name)) }
	for _, stage := range slices.SortedFunc(maps.Keys(set), byJobAndName) {
		t.advance(stage.job, stage.name)
	}
}

// assignTask assigns one task to one node. It returns an error if the task or the node has changed since the leader's
// decision, or if the node lacks free resources. gang tells whether the placement is part of a gang's assignment, and
// must match the stage's run mode. The command's Raft index becomes the task's fencing token.
func (t *tx) assignTask(p wire.Placement, gang bool) *wire.Error {
	task := t.task(p.Task)
	n := t.node(p.Node)
	switch {
	case task == nil:
		return refuseWith(wire.CodeNotFound, "no task %s", p.Task)
	case task.Status != wire.Pending:
		return refuseWith(wire.CodeConflict, "task %s is %s", task.ID, task.Status)
	case n == nil || !n.Usable() || n.Session != p.Session:
		return refuseWith(wire.CodeConflict, "node %s is not ready under session %s", p.Node, p.Session)
	case p.Granted.Cores < 0 || p.Granted.MemoryMB < 0:
		return refuseWith(wire.CodeInvalid, "task %s cannot be granted negative resources: %+v", task.ID, p.Granted)
	}

	s := t.stage(task.Job, task.Stage)
	stageIsGang := s.Run == jobfile.Gang
	if s.Waits > 0 || stageIsGang != gang {
		return refuseWith(wire.CodeConflict, "stage %s/%s cannot start: it still waits for %d stages, or the placement does not match its run mode %s", s.Job, s.Name, s.Waits, s.Run)
	}
	if n.Pool != t.view().poolOf(s) {
		return refuseWith(wire.CodeConflict, "node %s is not in the pool of job %s", n.ID, s.Job)
	}
	if !isPermittedToRun(n, s) {
		return refuseWith(wire.CodeConflict, "node %s allows no exec stages, so it cannot run stage %s/%s", n.ID, s.Job, s.Name)
	}
	running := listRecords[wire.Task](nil, t.Txn, tableTasks, "node", n.ID)
	free := FreeResources(n, running)
	if !free.Covers(p.Granted) {
		return refuseWith(wire.CodeConflict, "node %s has only %+v free, but task %s needs %+v", n.ID, free, task.ID, p.Granted)
	}

	t.setTask(*task, func(task *wire.Task) {
		task.Status = wire.Running
		task.Reason = ""
		task.Node = p.Node
		task.Token = t.index
		task.Granted = p.Granted
		task.Attempt++
	})
	return nil
}

// FreeResources returns a node's resources minus those granted to its running tasks. A faulty GPU has no free capacity.
func FreeResources(n *wire.Node, running []*wire.Task) wire.Resources {
	free := n.Resources
	for _, task := range running {
		free = free.Less(task.Granted)
	}
	for k, g := range n.GPUs {
		if g.Fault != "" && k < len(free.GPUs) {
			free.GPUs[k] = 0 // not negative, although tasks may still run on a suspended GPU
		}
	}
	return free
}

// formGang stores the round record of a gang (a stage whose tasks must all start together), after this command has
// assigned its tasks. It rejects an incomplete gang.
func (t *tx) formGang(placements []wire.Placement) *wire.Error {
	first := t.task(placements[0].Task)
	s := t.stage(first.Job, first.Stage)
	round := wire.Round{Job: s.Job, Stage: s.Name, Number: t.index}
	round.CreateIndex = t.index
	round.ModifyIndex = t.index
	if s.Checkpoint != nil {
		round.From = s.Checkpoint.Hash
	}

	for _, task := range t.tasks(s.Job, s.Name) {
		if task.Token != t.index { // this command did not assign the task
			return refuseWith(wire.CodeConflict, "all tasks of a gang must start together, but task %s has no placement", task.ID)
		}
		member := wire.Member{Task: task.ID, Node: task.Node, Addr: t.node(task.Node).Addr}
		round.Members = append(round.Members, member)
	}
	if len(round.Members) != len(placements) {
		return refuseWith(wire.CodeInvalid, "all placements of a gang must belong to the same stage")
	}
	t.put(tableRounds, &round)
	t.setStage(*s, func(s *wire.Stage) { s.Round = t.index })
	return nil
}

// checkToken returns the task if it is running under the given fencing token. It rejects any other token, which means
// that the task has ended or been reassigned.
func (t *tx) checkToken(id string, token uint64) (*wire.Task, *wire.Error) {
	task := t.task(id)
	if task == nil {
		return nil, refuseWith(wire.CodeNotFound, "no task %s", id)
	}
	if task.Status != wire.Running || task.Token != token {
		return nil, refuseWith(wire.CodeConflict, "token %d of task %s is not current", token, id)
	}
	return task, nil
}

// taskResult applies a task's result, which the worker reports with the token of its assignment. Depending on the
// result, the task completes, skips its stage, fails, or returns to pending. A replica never completes: it is restarted
// even if it exits without an error. From featurelevel.RefusedResults on, every result under a valid token ends the
// assignment, because the worker sends no other result.
func (t *tx) taskResult(c wire.TaskResult) (string, *wire.Error) {
	task, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	if c.Usage != nil {
		task = t.addUsage(task, wire.PutUsage{Token: c.Token, Node: task.Node, Usage: *c.Usage})
	}
	if c.DiscardState && c.Error != "" && t.level() >= featurelevel.Audits {
		t.discardTraining(task, c.Error)
	}

	s := t.stage(task.Job, task.Stage)
	succeeded := c.Error == ""
	switch {
	case t.hasStaleBaseline(s):
		t.restartStages(s.Job, s.Name, []*wire.Stage{s})
	case s.Kind == stagekind.Serve && isOwnFailure(c):
		failed := t.recordFailure(task, failureOf(task, c))
		t.failReplica(failed, s, c)
	case succeeded && c.Skip != "" && s.Skippable:
		t.skipStage(s, c.Skip)
	case succeeded && t.hasDeclinedOffer(s, c):
		t.restartWithOwnAnswers(*s)
	case succeeded && s.Run != jobfile.Service:
		if refused := t.applySuccess(task, s, c); refused != nil {
			return "", refused
		}
	case !succeeded && isOwnFailure(c):
		t.failTask(task, s, c)
	default: // the task was interrupted, or it is a service that exited
		t.returnToPending(task, s, c.Cause, c.Error)
	}
	t.advance(task.Job, task.Stage)
	return task.ID, nil
}

// applySuccess completes a task that reports success. An invalid evaluation or version fails the task instead. Below
// featurelevel.RefusedResults, it is an error.
func (t *tx) applySuccess(task *wire.Task, s *wire.Stage, c wire.TaskResult) *wire.Error {
	refused := t.recordModel(s, &c)
	switch {
	case refused == nil:
		t.completeTask(task, s, c)
		t.updateStrikesOnSuccess(task, s)
	case t.level() < featurelevel.RefusedResults:
		return refused
	default:
		t.failTask(task, s, c.Refused(refused.Message))
	}
	return nil
}

// completeTask marks a task as done, and merges its outputs into those of the stage. For a gang, only the outputs of
// rank 0 are stored. For an elastic stage, the first task to finish completes all tasks. A dataset or feature set in
// the result is stored too.
func (t *tx) completeTask(task *wire.Task, s *wire.Stage, c wire.TaskResult) {
	t.setTask(*task, func(task *wire.Task) {
		task.Status = wire.Done
		task.Reason = ""
		task.Token = 0
	})
	if s.Run == jobfile.Elastic {
		t.completeElastic(s)
		s = t.stage(s.Job, s.Name)
	}
	if s.Run != jobfile.Gang || task.Index == 0 {
		t.setStage(*s, func(s *wire.Stage) {
			outputs := maps.Clone(s.Outputs)
			if outputs == nil {
				outputs = map[string]string{}
			}
			maps.Copy(outputs, c.Outputs)
			s.Outputs = outputs
			noteInheritance(s, c)
			if t.level() >= featurelevel.RenamedPipelines {
				s.Loss = c.Loss
			}
			if len(c.Result) > 0 {
				s.Result = c.Result
			}
		})
	}
	isBenchmark := t.job(task.Job).Role == wire.Benchmark
	if c.Dataset != nil && isBenchmark {
		t.putBenchmarkDataset(*c.Dataset)
	} else if c.Dataset != nil {
		t.putDataset(*c.Dataset)
	}
	if c.Features != nil && !isBenchmark {
		t.putFeatures(*c.Features, task.Job)
	}
}

// putDataset stores a dataset. The ID is a content hash, so a recreated dataset keeps its original creation time.
func (t *tx) putDataset(d wire.Dataset) {
	d.CreateIndex = t.index
	d.ModifyIndex = t.index
	d.Created = t.now
	if old := t.dataset(d.ID); old != nil {
		d.CreateIndex = old.CreateIndex
		d.Created = old.Created
		d.Imported = old.Imported
	}
	d.Name = t.chooseDatasetName(d.ID, d.Name)
	t.put(tableDatasets, &d)
}

// chooseDatasetName returns the name of a dataset that is about to be stored. A dataset keeps its first name, because users
// delete datasets by their names. A benchmark's name is only a placeholder.
func (t *tx) chooseDatasetName(id, offered string) string {
	old := t.dataset(id)
	if old == nil || t.level() < featurelevel.FirstDatasetNames || strings.HasSuffix(old.Name, wire.BenchmarkSuffix) {
		return offered
	}
	return old.Name
}

// failTask counts a task's own failure against the stage's retries. A failure with wire.CauseTask is retried after a
// backoff while retries remain. Otherwise the task fails permanently.
func (t *tx) failTask(task *wire.Task, s *wire.Stage, c wire.TaskResult) {
	failure := failureOf(task, c)
	task = t.recordFailure(task, failure)
	failures := task.Failures + 1
	if c.Cause == wire.CauseTask && t.isCausedByWorker(s, failure) {
		failures = task.Failures // the worker is to blame, so the failure does not use up a retry
	}

	mayRetry := c.Cause == wire.CauseTask && failures <= s.Retries
	if !mayRetry {
		t.setTask(*task, func(task *wire.Task) {
			task.Status = wire.Failed
			task.Reason = c.Error
			task.Error = c.Error
			task.Cause = c.Cause
			task.Failures = failures
			task.Token = 0
		})
		// Keep the outputs and the result, which may explain the failure.
		t.setStage(*s, func(s *wire.Stage) {
			s.Outputs = c.Outputs
			s.Result = c.Result
		})
		return
	}

	for _, member := range t.sharingFailure(task, s) {
		t.returnToPending(member, s, c.Cause, c.Error)
		t.setTask(*t.task(member.ID), func(task *wire.Task) {
			task.Failures = failures
			task.Error = c.Error
			task.Pause = t.now + retryBackoff(max(failures, 1))
			task.Reason = fmt.Sprintf("failed %d of %d times, tried again after a pause: %s", failures, s.Retries+1, c.Error)
		})
	}
	t.suspendIfFailingAlone(s, failure.Node)
}

// MaxPause is the maximum backoff before a task is retried, in milliseconds.
const MaxPause = 60_000

// retryBackoff returns the pause after a task's n-th failure, in milliseconds. It starts at 1 s and doubles up to MaxPause.
func retryBackoff(n int) int64 {
	const firstPause = 1000
	doublings := min(n-1, 6) // six doublings exceed MaxPause, and the limit prevents an overflow
	return min(int64(firstPause)<<doublings, MaxPause)
}

// peerPause is the delay before a gang restarts, in milliseconds. It prevents a tight restart loop while a dead member
// is not yet known to be down.
const peerPause = 300

// returnToPending unassigns a task, so that it is placed again. For a gang it unassigns all members, since they can
// only run together. A replica that has a successor is deleted instead.
func (t *tx) returnToPending(task *wire.Task, s *wire.Stage, cause wire.Cause, text string) {
	if s.Kind == stagekind.Serve {
		wasReplaced := t.replaceWithSuccessor(task)
		if wasReplaced {
			return
		}
	}

	reason := phrase.LostWorker.Format() + " (" + string(cause) + ")"
	if task.Recalled != "" {
		reason = task.Recalled
	} else if text != "" {
		reason += ": " + text
	}

	t.recordDeparture(task, departureForCause(cause, task.Recalled))
	released := []*wire.Task{task}
	if s.Run == jobfile.Gang {
		released = t.tasks(s.Job, s.Name)
	}
	for _, member := range released {
		t.setTask(*member, func(member *wire.Task) {
			member.Status = wire.Pending
			member.Reason = reason
			member.Node = ""
			member.Token = 0
			member.Granted = wire.Resources{}
			if s.Run == jobfile.Gang {
				member.Pause = t.now + peerPause
			}
		})
	}
}

// releaseTasks unassigns tasks that their nodes have lost, for example because a lease expired. It skips tasks that
// were reassigned in the meantime.
func (t *tx) releaseTasks(c wire.ReleaseTasks) (string, *wire.Error) {
	released := 0
	for _, held := range c.Tasks {
		task := t.task(held.Task)
		if task == nil || task.Status != wire.Running || task.Token != held.Token {
			continue
		}
		t.returnToPending(task, t.stage(task.Job, task.Stage), c.Cause, "")
		t.advance(task.Job, task.Stage)
		released++
	}
	if released == 0 {
		return "", refuseWith(wire.CodeConflict, "none of the %d tasks is still running under the given token", len(c.Tasks))
	}
	return "", nil
}

// putCheckpoint stores a stage's newest checkpoint. It ignores a checkpoint that is not newer than the stored
// checkpoint.
func (t *tx) putCheckpoint(c wire.PutCheckpoint) (string, *wire.Error) {
	task, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	s := t.stage(task.Job, task.Stage)
	if s.Checkpoint != nil && !isNewerCheckpoint(c.Checkpoint, *s.Checkpoint) {
		return s.Name, nil
	}
	t.setStage(*s, func(s *wire.Stage) {
		checkpoint := c.Checkpoint
		checkpoint.Round = s.Round
		t.setCheckpoint(s, checkpoint)
	})
	return s.Name, nil
}

// isNewerCheckpoint reports whether checkpoint a was taken later in the training run than b.
func isNewerCheckpoint(a, b wire.Checkpoint) bool {
	if a.Epoch != b.Epoch {
		return a.Epoch > b.Epoch
	}
	return a.Step > b.Step
}
