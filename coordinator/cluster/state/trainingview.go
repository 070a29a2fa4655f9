package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// trainingView returns the newest round of a job's training: of the elastic stage that runs, or
// of the last one that did; nil if there is none yet. The caller fills in what the members have
// reported.
func (v *View) trainingView(w *Watch, stages []*wire.Stage) *wire.TrainingView {
	var stage *wire.Stage
	for _, s := range stages {
		if s.Run == jobfile.Elastic && s.Of == "" && s.Round > 0 && (stage == nil || stage.Status != wire.Running) {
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
	for rank, m := range r.Members {
		t.Members = append(t.Members, wire.MemberView{Member: m, Rank: rank})
	}
	return t
}
