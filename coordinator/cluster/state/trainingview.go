package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// trainingView describes the newest round of a job's running elastic stage, or else of the last elastic stage that ran.
// It returns nil if there is no round yet. The caller fills in the members' progress reports.
func (v *View) trainingView(w *Watch, stages []*wire.Stage) *wire.TrainingView {
	var stage *wire.Stage
	for _, s := range stages {
		trains := s.Run == jobfile.Elastic && s.MaxTasks == 0
		if trains && s.Of == "" && s.Round > 0 && (stage == nil || stage.Status != wire.Running) {
			stage = s
		}
	}
	if stage == nil {
		return nil
	}
	r, ok := v.Round(w, stage.Job, stage.Name)
	if !ok {
		return nil
	}
	t := &wire.TrainingView{Stage: stage.Name, Round: r.Number, Rounds: r.Count, Losses: r.Losses, Members: []wire.MemberView{}}
	if len(r.Members) >= stage.Limit {
		t.Limit = stage.Limit
	}
	for rank, m := range r.Members {
		t.Members = append(t.Members, wire.MemberView{Member: m, Rank: rank})
	}
	return t
}
