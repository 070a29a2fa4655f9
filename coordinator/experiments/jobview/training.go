package jobview

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// trainingView describes the rounds and workers of a job's running elastic stage, or else of the last elastic stage that ran.
// It returns nil if there is no round yet. The caller fills in the members' progress reports.
func trainingView(v *state.View, w *state.Watch, stages []*wire.Stage) *wire.TrainingView {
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
		if stage.Status != wire.Pending || isRunning(v, member) { // a waiting stage has no newer round that omits its lost members
			view.Members = append(view.Members, wire.MemberView{Member: member, Rank: rank})
		}
	}
	addHistory(view, v.WorkerHistory(w, stage))
	return view
}

// isRunning reports whether a member still holds its task.
func isRunning(v *state.View, m wire.Member) bool {
	task, ok := v.Task(nil, m.Task)
	return ok && task.Status == wire.Running && task.Token == m.Token
}

// addHistory copies a worker history to a view, and computes its fractions.
func addHistory(view *wire.TrainingView, h wire.WorkerHistory) {
	view.Workers = slices.Clone(h.Workers)
	for k, worker := range view.Workers {
		view.Workers[k].Fraction = float64(worker.Work) / float64(max(h.Work, 1))
		if rank := slices.IndexFunc(view.Members, func(m wire.MemberView) bool { return m.Task == worker.Task }); rank >= 0 {
			view.Members[rank].Share = worker.Share // a task's last entry is that of the newest round
		}
	}
	view.Rewound = h.Rewound
	view.WorkersOmitted = h.Omitted
	view.Twice = h.Recovery.Twice
	view.Reloads = h.Recovery.Reload
	view.Recoveries = h.Recovery.Recoveries
	view.LastMS = h.Recovery.LastMS
	view.WorstMS = h.Recovery.WorstMS
	if pace := h.Pace; pace != nil && pace.ComputeNS < pace.StepNS {
		view.WaitFraction = 1 - float64(pace.ComputeNS)/float64(pace.StepNS)
		view.WaitWorkers = len(pace.Shares)
	}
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
