package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// formRound stores the next round of an elastic stage. It rejects the command unless the stage is still in round
// c.After and each member still has the token that the leader saw.
func (t *tx) formRound(c wire.FormRound) (string, *wire.Error) {
	s := t.stage(c.Job, c.Stage)
	switch {
	case s == nil:
		return "", refuseWith(wire.CodeNotFound, "no stage %s in job %s", c.Stage, c.Job)
	case s.Run != jobfile.Elastic || s.Status.Final():
		return "", refuseWith(wire.CodeConflict, "stage %s/%s cannot start a round, because it is not an unfinished elastic stage (status %s, run mode %s)", s.Job, s.Name, s.Status, s.Run)
	case s.Round != c.After:
		return "", refuseWith(wire.CodeConflict, "stage %s/%s is in round %d, not %d", s.Job, s.Name, s.Round, c.After)
	}

	round := t.nextRound(s, c)
	for _, m := range c.Members {
		task, refused := t.checkToken(m.Task, m.Token)
		if refused != nil {
			return "", refused
		}
		if task.Job != s.Job || task.Stage != s.Name {
			return "", refuseWith(wire.CodeInvalid, "task %s does not belong to stage %s/%s", task.ID, s.Job, s.Name)
		}
		member := wire.Member{Task: task.ID, Token: task.Token, Node: task.Node, Addr: t.node(task.Node).Addr}
		round.Members = append(round.Members, member)
	}
	t.put(tableRounds, &round)
	t.recordMembers(s, &round)
	t.setStage(*s, func(s *wire.Stage) { s.Round = t.index })
	return s.Name, nil
}

// nextRound returns the next round of an elastic stage, without its members. A round's number is the Raft index of the
// command that forms it.
func (t *tx) nextRound(s *wire.Stage, c wire.FormRound) wire.Round {
	round := wire.Round{Job: s.Job, Stage: s.Name, Number: t.index, Orderly: c.Orderly, Count: 1, Losses: c.Lost}
	round.CreateIndex = t.index
	round.ModifyIndex = t.index
	if t.level() >= featurelevel.LinkChecks {
		round.Witnesses = c.Witnesses
	}
	if s.Checkpoint != nil {
		round.Checkpoints = append([]wire.Checkpoint{*s.Checkpoint}, s.Earlier...) // newest first
	}

	previous := firstRecord[wire.Round](t.Txn, tableRounds, "id", s.Job, s.Name)
	if previous != nil && previous.Number == c.After { // the counts start over when the stage is retried
		round.Count = previous.Count + 1
		round.Losses = previous.Losses + c.Lost
	}
	return round
}

// recallTasks marks tasks of elastic stages as recalled. They keep running and leave by
// themselves after a training step.
func (t *tx) recallTasks(c wire.RecallTasks) (string, *wire.Error) {
	if c.Reason == "" {
		return "", refuseWith(wire.CodeInvalid, "recalling tasks requires a reason")
	}
	recalled := t.markRecalled(c.Tasks, c.Reason)
	if recalled == 0 {
		return "", refuseWith(wire.CodeConflict, "none of the %d tasks can be recalled", len(c.Tasks))
	}
	return "", nil
}

// markRecalled recalls the listed tasks, and returns how many it recalled. It skips a task if its token is stale, if it
// is already recalled, or if its stage is not elastic.
func (t *tx) markRecalled(tasks []wire.TokenOf, reason string) (recalled int) {
	for _, held := range tasks {
		task, refused := t.checkToken(held.Task, held.Token)
		if refused != nil || task.Recalled != "" || t.stage(task.Job, task.Stage).Run != jobfile.Elastic {
			continue
		}
		t.setTask(*task, func(task *wire.Task) { task.Recalled = reason })
		recalled++
	}
	return recalled
}

// limitStage sets the maximum number of tasks of an elastic stage, and recalls the listed tasks. A limit of 0 removes
// the maximum.
func (t *tx) limitStage(c wire.LimitStage) (string, *wire.Error) {
	s := t.stage(c.Job, c.Stage)
	switch {
	case s == nil:
		return "", refuseWith(wire.CodeNotFound, "no stage %s in job %s", c.Stage, c.Job)
	case s.Run != jobfile.Elastic || s.Status.Final() || s.Round != c.Round:
		return "", refuseWith(wire.CodeConflict, "stage %s/%s is not training in round %d", s.Job, s.Name, c.Round)
	case c.Limit != 0 && c.Limit < max(s.Min, 1):
		return "", refuseWith(wire.CodeInvalid, "the limit %d is below the minimum number of tasks of stage %s/%s", c.Limit, s.Job, s.Name)
	}
	t.setStage(*s, func(s *wire.Stage) { s.Limit = c.Limit })
	t.markRecalled(c.Recall, "released, because more workers do not make this training run faster")
	return "", nil
}

// keptCheckpoints is the number of checkpoints that an elastic stage keeps while it trains.
const keptCheckpoints = 3

// setCheckpoint makes c the newest checkpoint of s. An elastic stage also keeps its earlier checkpoints, up to
// keptCheckpoints in total. The hashes of the checkpoints that it drops are added to t.garbage.
func (t *tx) setCheckpoint(s *wire.Stage, c wire.Checkpoint) {
	if s.Checkpoint != nil && s.Run == jobfile.Elastic {
		s.Earlier = append([]wire.Checkpoint{*s.Checkpoint}, s.Earlier...)
		for len(s.Earlier) >= keptCheckpoints { // c counts as one of the kept checkpoints
			oldest := len(s.Earlier) - 1
			t.garbage = append(t.garbage, s.Earlier[oldest].Hash)
			s.Earlier = s.Earlier[:oldest]
		}
	}
	s.Checkpoint = &c
	s.Interruptions = nil // progress restarts the count of crashes
}

// deleteCheckpoints drops all checkpoints of an elastic stage that has finished or restarts from scratch. It does
// nothing for other stages. The caller must store s.
func (t *tx) deleteCheckpoints(s *wire.Stage) {
	if s.Run != jobfile.Elastic {
		return
	}
	for _, c := range s.Earlier {
		t.garbage = append(t.garbage, c.Hash)
	}
	if s.Checkpoint != nil {
		t.garbage = append(t.garbage, s.Checkpoint.Hash)
	}
	s.Checkpoint = nil
	s.Earlier = nil
}

// completeElastic marks all tasks of an elastic stage as done. It is called when the first task finishes, because all
// members have the same weights.
func (t *tx) completeElastic(s *wire.Stage) {
	for _, task := range t.tasks(s.Job, s.Name) {
		if task.Status != wire.Done {
			t.setTask(*task, func(task *wire.Task) {
				task.Status = wire.Done
				task.Reason = ""
				task.Token = 0
			})
		}
	}
	t.setStage(*s, t.deleteCheckpoints)
}
