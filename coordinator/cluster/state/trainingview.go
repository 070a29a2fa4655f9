package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// trainingView describes the newest round of a job's running elastic stage, or else of the last elastic stage that ran.
// It returns nil if there is no round yet. The caller fills in the members' progress reports.
func (v *View) trainingView(w *Watch, stages []*wire.Stage) *wire.TrainingView {
	stage := findTrainingStage(stages)
	if stage == nil {
		return nil
	}
	round, ok := v.Round(w, stage.Job, stage.Name)
	if !ok {
		return nil
	}

	view := &wire.TrainingView{
		Stage:   stage.Name,
		Round:   round.Number,
		Rounds:  round.Count,
		Losses:  round.Losses,
		Members: []wire.MemberView{},
	}
	if len(round.Members) >= stage.Limit { // the limit is shown only once it is reached
		view.Limit = stage.Limit
	}
	for rank, member := range round.Members {
		view.Members = append(view.Members, wire.MemberView{Member: member, Rank: rank})
	}
	return view
}

// findTrainingStage returns the first running elastic training stage, or else the last such stage that ran, or nil. It
// ignores parts, and stages that have had no round.
func findTrainingStage(stages []*wire.Stage) (last *wire.Stage) {
	for _, s := range stages {
		trains := s.Run == jobfile.Elastic && s.MaxTasks == 0 // other elastic stages come from divideIfLarge
		if !trains || s.Of != "" || s.Round == 0 {
			continue
		}
		if s.Status == wire.Running {
			return s
		}
		last = s
	}
	return last
}
