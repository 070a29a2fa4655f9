package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// drainNode recalls the elastic tasks of a node that is draining.
func (p *planner) drainNode(n *wire.Node) {
	var tasks []*wire.Task
	for _, k := range p.v.TasksOf(nil, n.ID) {
		if k.Recalled == "" && isRecallable(p.v, k) {
			tasks = append(tasks, k)
		}
	}
	p.recallTasks(tasks, "released, because worker "+n.ID+" is draining")
}

// RemainingStages returns the stages that run to their end on a draining node, because they have a task there that is neither
// recalled nor replaced. It returns nil for a node that is not draining.
func RemainingStages(v *state.View, w *state.Watch, n *wire.Node) (remaining []wire.RemainingStage) {
	if n.Status != wire.NodeDraining {
		return nil
	}
	for _, k := range v.TasksOf(w, n.ID) {
		s, hasStage := v.Stage(nil, k.Job, k.Stage)
		j, hasJob := v.Job(nil, k.Job)
		if !hasStage || !hasJob || s.Kind == stagekind.Serve || isRecallable(v, k) {
			continue
		}
		stage := wire.RemainingStage{Job: j.ID, Stage: s.Name, Owner: j.Owner}
		if !slices.Contains(remaining, stage) {
			remaining = append(remaining, stage)
		}
	}
	return remaining
}

// recallTasks adds the decision to recall tasks, if there are any.
func (p *planner) recallTasks(tasks []*wire.Task, reason string) {
	if len(tasks) == 0 {
		return
	}
	c := wire.RecallTasks{Reason: reason}
	for _, k := range tasks {
		c.Tasks = append(c.Tasks, tokenOf(k))
		p.leaving[k] = true
	}
	p.decisions = append(p.decisions, scheduler.Decision{Number: wire.CmdRecallTasks, Body: c})
}

// isRecallable reports whether a running task may be asked to leave its stage. The oldest task of a divided extraction runs to its end,
// like an undivided extraction, because its successor would have to read the source again.
func isRecallable(v *state.View, k *wire.Task) bool {
	s, ok := v.Stage(nil, k.Job, k.Stage)
	if !ok || s.Run != jobfile.Elastic {
		return false
	}
	if s.Kind != stagekind.Extract {
		return true
	}
	for other := range v.RunningTasks(s.Job, s.Name) {
		if compareAge(other, k) < 0 {
			return true
		}
	}
	return false
}

func tokenOf(k *wire.Task) wire.TokenOf { return wire.TokenOf{Task: k.ID, Token: k.Token} }
