package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// TaskID returns the id of a stage's task number k, counted from 0.
func TaskID(job, stage string, k int) string { return fmt.Sprintf("%s/%s/%d", job, stage, k) }

// assign assigns tasks to nodes. A gang's placements are all-or-nothing. Otherwise assign applies the placements that
// are still valid, and rejects the command only if none is.
func (t *tx) assign(c wire.Assign) (string, *wire.Error) {
	if len(c.Placements) == 0 {
		return "", refuseWith(wire.CodeInvalid, "no placements")
	}
	placed := 0
	var last *wire.Error
	changed := stageSet{}
	for _, p := range c.Placements {
		if err := t.assignTask(p, c.Gang); err != nil {
			if c.Gang {
				return "", err
			}
			last = err
			continue
		}
		placed++
		changed.add(t.task(p.Task))
	}
	if placed == 0 {
		return "", last
	}
	if c.Gang {
		if err := t.formGang(c.Placements); err != nil {
			return "", err
		}
	}
	t.advanceStages(changed)
	return "", nil
}

// stageSet is a set of stages, keyed by job ID and stage name.
type stageSet map[[2]string]bool

func (set stageSet) add(k *wire.Task) { set[[2]string{k.Job, k.Stage}] = true }

// advanceStages advances the stages in sorted order, so that all replicas reach the same state.
func (t *tx) advanceStages(set stageSet) {
	order := func(a, b [2]string) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) }
	for _, s := range slices.SortedFunc(maps.Keys(set), order) {
		t.advance(s[0], s[1])
	}
}

// assignTask assigns one task to one node. It returns an error if the task or the node has changed since the leader's
// decision, or if the node lacks free resources.
func (t *tx) assignTask(p wire.Placement, gang bool) *wire.Error {
	k := t.task(p.Task)
	n := t.node(p.Node)
	switch {
	case k == nil:
		return refuseWith(wire.CodeNotFound, "no task %s", p.Task)
	case k.Status != wire.Pending:
		return refuseWith(wire.CodeConflict, "task %s is %s", k.ID, k.Status)
	case n == nil || !n.Usable() || n.Session != p.Session:
		return refuseWith(wire.CodeConflict, "node %s is not ready under session %s", p.Node, p.Session)
	case p.Granted.Cores < 0 || p.Granted.MemoryMB < 0:
		return refuseWith(wire.CodeInvalid, "task %s is granted %+v", k.ID, p.Granted)
	}
	s := t.stage(k.Job, k.Stage)
	if s.Waits > 0 || (s.Run == jobfile.Gang) != gang {
		return refuseWith(wire.CodeConflict, "stage %s/%s can't start (waits for %d stages, runs as %s)", s.Job, s.Name, s.Waits, s.Run)
	}
	if stagekind.Of(s.Kind).NeedsPermission && !n.Exec {
		return refuseWith(wire.CodeConflict, "node %s allows no exec stages, so not %s/%s", n.ID, s.Job, s.Name)
	}
	free := Free(n, listRecords[wire.Task](nil, t.Txn, tableTasks, "node", n.ID))
	if !free.Covers(p.Granted) {
		return refuseWith(wire.CodeConflict, "node %s has %+v free, task %s needs %+v", n.ID, free, k.ID, p.Granted)
	}
	t.setTask(*k, func(k *wire.Task) {
		k.Status = wire.Running
		k.Reason = ""
		k.Node = p.Node
		k.Token = t.index
		k.Granted = p.Granted
		k.Attempt++
	})
	return nil
}

// Free returns a node's resources minus those granted to its running tasks.
func Free(n *wire.Node, running []*wire.Task) wire.Resources {
	free := n.Resources
	for _, k := range running {
		free = free.Less(k.Granted)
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
	k := t.task(placements[0].Task)
	s := t.stage(k.Job, k.Stage)
	r := wire.Round{Job: s.Job, Stage: s.Name, Number: t.index}
	r.CreateIndex = t.index
	r.ModifyIndex = t.index
	if s.Checkpoint != nil {
		r.From = s.Checkpoint.Hash
	}
	for _, k := range t.tasks(s.Job, s.Name) {
		if k.Token != t.index {
			return refuseWith(wire.CodeConflict, "a gang starts whole: task %s has no place", k.ID)
		}
		r.Members = append(r.Members, wire.Member{Task: k.ID, Node: k.Node, Addr: t.node(k.Node).Addr})
	}
	if len(r.Members) != len(placements) {
		return refuseWith(wire.CodeInvalid, "a gang is of one stage")
	}
	t.put(tableRounds, &r)
	t.setStage(*s, func(s *wire.Stage) { s.Round = t.index })
	return nil
}

// checkToken returns the task if it is running under the given fencing token. It rejects any other token, which means
// that the task has ended or been reassigned.
func (t *tx) checkToken(task string, token uint64) (*wire.Task, *wire.Error) {
	k := t.task(task)
	if k == nil {
		return nil, refuseWith(wire.CodeNotFound, "no task %s", task)
	}
	if k.Status != wire.Running || k.Token != token {
		return nil, refuseWith(wire.CodeConflict, "token %d of task %s is not current", token, task)
	}
	return k, nil
}

// taskResult applies a task's result, which the worker reports with the token of its assignment.
func (t *tx) taskResult(c wire.TaskResult) (string, *wire.Error) {
	k, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	if c.DiscardState && c.Error != "" && t.level() >= featurelevel.Audits {
		t.discardTraining(k, c.Error)
	}
	s := t.stage(k.Job, k.Stage)
	switch {
	case s.Kind == stagekind.Serve && ownFailure(c):
		t.failReplica(t.recordFailure(k, failureOf(k, c)), s, c)
	case c.Error == "" && c.Skip != "" && s.Skippable:
		t.skipStage(s, c.Skip)
	case c.Error == "" && s.Run != jobfile.Service:
		if refused := t.recordModel(s, &c); refused != nil {
			return "", refused
		}
		t.completeTask(k, s, c)
		t.judgeSuccess(k, s)
	case c.Error != "" && ownFailure(c):
		t.failTask(k, s, c)
	default:
		t.returnToPending(k, s, c.Cause, c.Error)
	}
	t.advance(k.Job, k.Stage)
	return k.ID, nil
}

// completeTask marks a task as done and stores its outputs in the stage. For a gang, only the outputs of rank 0 are
// stored.
func (t *tx) completeTask(k *wire.Task, s *wire.Stage, c wire.TaskResult) {
	t.setTask(*k, func(k *wire.Task) {
		k.Status = wire.Done
		k.Reason = ""
		k.Token = 0
	})
	if s.Run == jobfile.Elastic {
		t.completeElastic(s)
		s = t.stage(s.Job, s.Name)
	}
	if s.Run != jobfile.Gang || k.Index == 0 {
		t.setStage(*s, func(s *wire.Stage) {
			outputs := maps.Clone(s.Outputs)
			if outputs == nil {
				outputs = map[string]string{}
			}
			maps.Copy(outputs, c.Outputs)
			s.Outputs = outputs
			if len(c.Result) > 0 {
				s.Result = c.Result
			}
		})
	}
	if c.Dataset != nil {
		t.putDataset(*c.Dataset)
	}
	if c.Features != nil {
		t.putFeatures(*c.Features, k.Job)
	}
}

// putDataset stores a dataset. The ID is a content hash, so a recreated dataset keeps its original creation time.
func (t *tx) putDataset(d wire.Dataset) {
	d.CreateIndex = t.index
	d.ModifyIndex = t.index
	d.Created = t.now
	if old := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", d.ID); old != nil {
		d.CreateIndex = old.CreateIndex
		d.Created = old.Created
		d.Imported = old.Imported
	}
	t.put(tableDatasets, &d)
}

// failTask counts a task's own failure against the stage's retries. The task is retried after a backoff, or fails
// permanently.
func (t *tx) failTask(k *wire.Task, s *wire.Stage, c wire.TaskResult) {
	failure := failureOf(k, c)
	k = t.recordFailure(k, failure)
	failures := k.Failures + 1
	if c.Cause == wire.CauseTask && t.isWorkersFailure(s, failure) {
		failures = k.Failures
	}
	if c.Cause != wire.CauseTask || failures > s.Retries {
		t.setTask(*k, func(k *wire.Task) {
			k.Status = wire.Failed
			k.Reason = c.Error
			k.Error = c.Error
			k.Cause = c.Cause
			k.Failures = failures
			k.Token = 0
		})
		// Keep the outputs and the result, which may explain the failure.
		t.setStage(*s, func(s *wire.Stage) {
			s.Outputs = c.Outputs
			s.Result = c.Result
		})
		return
	}
	t.returnToPending(k, s, c.Cause, c.Error)
	t.setTask(*t.task(k.ID), func(k *wire.Task) {
		k.Failures = failures
		k.Error = c.Error
		k.Pause = t.now + backoff(max(failures, 1))
		k.Reason = fmt.Sprintf("failed %d of %d times, tried again after a pause: %s", failures, s.Retries+1, c.Error)
	})
	t.judgeMember(s, failure.Node)
}

// MaxPause is the maximum backoff before a task is retried, in milliseconds.
const MaxPause = 60_000

// backoff returns the pause after a task's n-th failure, in milliseconds. It starts at 1 s and doubles up to MaxPause.
func backoff(n int) int64 { return min(int64(1000)<<min(n-1, 6), MaxPause) }

// peerPause is the delay before a gang restarts, in milliseconds. It prevents a tight restart loop while a dead member
// is not yet known to be down.
const peerPause = 300

// returnToPending unassigns a task, so that it is placed again. For a gang it unassigns all members, since they can
// only run together. A replica that has a successor is deleted instead.
func (t *tx) returnToPending(k *wire.Task, s *wire.Stage, cause wire.Cause, text string) {
	if s.Kind == stagekind.Serve && t.handOver(k) {
		return
	}
	reason := "lost its worker (" + string(cause) + ")"
	if k.Recalled != "" {
		reason = k.Recalled
	} else if text != "" {
		reason += ": " + text
	}
	released := []*wire.Task{k}
	if s.Run == jobfile.Gang {
		released = t.tasks(s.Job, s.Name)
	}
	for _, m := range released {
		t.setTask(*m, func(m *wire.Task) {
			m.Status = wire.Pending
			m.Reason = reason
			m.Node = ""
			m.Token = 0
			m.Granted = wire.Resources{}
			if s.Run == jobfile.Gang {
				m.Pause = t.now + peerPause
			}
		})
	}
}

// releaseTasks unassigns tasks that their nodes have lost, for example because a lease expired. It skips tasks that
// were reassigned in the meantime.
func (t *tx) releaseTasks(c wire.ReleaseTasks) (string, *wire.Error) {
	released := 0
	for _, held := range c.Tasks {
		k := t.task(held.Task)
		if k == nil || k.Status != wire.Running || k.Token != held.Token {
			continue
		}
		t.returnToPending(k, t.stage(k.Job, k.Stage), c.Cause, "")
		t.advance(k.Job, k.Stage)
		released++
	}
	if released == 0 {
		return "", refuseWith(wire.CodeConflict, "none of the %d tasks is held under the token named", len(c.Tasks))
	}
	return "", nil
}

// putCheckpoint stores a stage's newest checkpoint. It ignores a checkpoint that is not newer than the stored
// checkpoint.
func (t *tx) putCheckpoint(c wire.PutCheckpoint) (string, *wire.Error) {
	k, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	s := t.stage(k.Job, k.Stage)
	if old := s.Checkpoint; old != nil && (c.Checkpoint.Epoch < old.Epoch || (c.Checkpoint.Epoch == old.Epoch && c.Checkpoint.Step <= old.Step)) {
		return s.Name, nil
	}
	t.setStage(*s, func(s *wire.Stage) {
		made := c.Checkpoint
		made.Round = s.Round
		t.setCheckpoint(s, made)
	})
	return s.Name, nil
}
