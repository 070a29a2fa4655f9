// Package jobview builds the view of a job that every client shows: its stages, its result, why it waits, and its notices. The texts
// are computed for each request, so they are not part of the state's hash, and any release may reword them.
package jobview

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// AllStages is the limit that makes Of include all of a job's stages, including parts.
const AllStages = -1

// Of returns the user-facing view of a job. It reads only the replicated state; a Builder adds what only the leader knows.
//
// The view includes up to limit of the most relevant stages (see stagesToShow), in job order. With limit 0, it includes
// neither stages nor the job file. Unless limit is AllStages, parts are not listed but counted in their parent stage.
//
// Result merges the result objects of the stages that are not parts. Later stages take precedence, except that
// "warnings" are concatenated.
func Of(v *state.View, w *state.Watch, j *wire.Job, limit int) wire.JobView {
	return WithHeldBack(v, w, j, limit, nil)
}

// WithHeldBack is like Of, but the reasons also say who holds the job's stages back.
func WithHeldBack(v *state.View, w *state.Watch, j *wire.Job, limit int, held state.HeldBack) wire.JobView {
	view := wire.JobView{Job: *j, Nickname: j.NicknameOrDefault(), Result: v.MergedResult(w, j.ID)}
	if warning := v.ExplainAnswerUse(j); warning != "" { // it cannot be part of the stage's own result, which other runs reuse
		addResultWarning(&view, warning)
	}
	addQuarantined(&view)
	shortenJobGates(v, &view)
	addReleaseAdvice(v, &view)
	addOutcome(v, &view)
	addReservedResources(v, &view)
	for ready := range v.Ready(j.ID) {
		view.Reason = cmp.Or(explainJobWait(v, w, j, ready, held), view.Reason)
		break // the first ready stage explains the wait
	}
	if limit == 0 {
		view.Spec = "" // job lists do not need the job file, which may be long
		return view
	}

	stages := v.Stages(w, j.ID)
	for k, s := range stages {
		explained := v.WithWaitReason(w, s)
		if s.Of == "" { // a search may have thousands of waiting trials
			explained = v.WithOccupant(w, explained)
		}
		stages[k] = extendReason(held, explained)
	}
	if reason := v.ExplainFirstTooLarge(w, stages); reason != "" && !strings.HasPrefix(view.Reason, reason) {
		view.Reason = reason
	}

	parts := partSummaries{}
	if limit > 0 {
		stages = parts.countParts(stages)
	}
	view.Training = trainingView(v, w, stages)
	view.Counts = map[wire.Status]int{}
	for _, s := range stages {
		view.Counts[s.Status]++
	}

	shown := stagesToShow(stages, limit)
	view.LeftOut = len(stages) - len(shown)
	for _, s := range shown {
		view.Stages = append(view.Stages, stageView(v, w, s, parts))
	}
	return view
}

// addReservedResources sets the cores and GPUs of a job's running tasks.
func addReservedResources(v *state.View, view *wire.JobView) {
	if view.Status.Final() {
		return
	}
	gpuPercent := 0
	for s := range v.Running(view.ID) {
		for task := range v.RunningTasks(s.Job, s.Name) {
			view.Cores += task.Granted.Cores
			for _, percent := range task.Granted.GPUs {
				gpuPercent += percent
			}
		}
	}
	view.GPUs = float64(gpuPercent) / 100
}

// stageView returns the user-facing view of a stage, with its tasks and the counts of its parts.
func stageView(v *state.View, w *state.Watch, s *wire.Stage, parts partSummaries) wire.StageView {
	view := wire.StageView{Stage: *s}
	view.Answers = state.WithoutStored(s.Answers)
	view.Reason = explain.ShortenGates(v, s.Job, s.Reason)
	if s.Waits > 0 && !s.Status.Final() {
		view.Reason = waitReason(v, s)
	}
	parts.addTo(&view)
	if view.Parts != nil && s.Kind == stagekind.Tune && s.Status != wire.Done {
		view.Parts = countTrials(v, w, s) // a trial may continue after all its stages are done
	}
	tasks := v.Tasks(w, s.Job, s.Name)
	for _, task := range tasks {
		shown := *task
		shown.Reason = explain.ShortenGates(v, s.Job, task.Reason)
		shown.Error = explain.ShortenGates(v, s.Job, task.Error)
		view.TaskList = append(view.TaskList, shown)
	}
	if view.Parts != nil {
		for _, part := range v.Parts(nil, s.Job, s.Name) {
			tasks = append(tasks, v.Tasks(nil, s.Job, part.Name)...)
		}
	}
	view.Workers = listStageWorkers(v, w, s, tasks)
	view.Usage = sumUsage(tasks)
	return view
}

// listStageWorkers returns the workers of a stage. An unfinished elastic stage lists only the workers that it has now.
func listStageWorkers(v *state.View, w *state.Watch, s *wire.Stage, tasks []*wire.Task) []string {
	if s.Run != jobfile.Elastic || s.Status.Final() {
		return workersOf(tasks, v.WorkerHistory(w, s).Workers)
	}
	isAbsent := func(task *wire.Task) bool { return task.Status != wire.Running }
	return workersOf(slices.DeleteFunc(slices.Clone(tasks), isAbsent), nil)
}

// stagesToShow picks the most relevant stages, up to the limit. It prefers failed, running and ready stages, then the
// most recently finished, and then upcoming stages. The result is in job order. A negative limit means all.
func stagesToShow(stages []*wire.Stage, limit int) []*wire.Stage {
	if limit < 0 || len(stages) <= limit {
		return stages
	}
	rank := func(s *wire.Stage) int {
		switch {
		case s.Status == wire.Failed:
			return 0
		case s.Status == wire.Running:
			return 1
		case s.Status == wire.Pending && s.Waits == 0:
			return 2
		case s.Status.Final():
			return 3
		}
		return 4
	}
	picked := slices.Clone(stages)
	slices.SortStableFunc(picked, func(a, b *wire.Stage) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Ended, a.Ended))
	})
	picked = picked[:limit]
	slices.SortFunc(picked, func(a, b *wire.Stage) int { return cmp.Compare(a.Order, b.Order) })
	return picked
}

// encodeJSON returns the JSON of a value that is known to have an encoding.
func encodeJSON(value any) json.RawMessage {
	text, _ := json.Marshal(value)
	return text
}
