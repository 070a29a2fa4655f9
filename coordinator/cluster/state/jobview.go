package state

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// AllStages is the limit that makes JobView include all of a job's stages, including parts.
const AllStages = -1

// JobView returns the user-facing view of a job. The caller fills in the progress of running tasks.
//
// The view includes up to limit of the most relevant stages (see stagesToShow), in job order. With limit 0, it includes
// neither stages nor the job file. Unless limit is AllStages, parts are not listed but counted in their parent stage.
//
// Result merges the result objects of the stages that are not parts. Later stages take precedence, except that
// "warnings" are concatenated.
func JobView(v *View, w *Watch, j *wire.Job, limit int) wire.JobView {
	return HeldBackJobView(v, w, j, limit, nil)
}

// HeldBackJobView is like JobView, but the reasons also name the reservations that hold the job's stages back.
func HeldBackJobView(v *View, w *Watch, j *wire.Job, limit int, held HeldBack) wire.JobView {
	view := wire.JobView{Job: *j, Nickname: j.NicknameOrDefault(), Result: v.mergedResult(w, j.ID)}
	v.addStoredAnswersWarning(view.Result, j)
	v.shortenJobGates(&view)
	v.addReleaseAdvice(&view)
	v.addOutcome(&view)
	v.addReservedResources(&view)
	ready := firstRecord[wire.Stage](v.txn, tableStages, "ready", j.ID)
	if ready != nil {
		view.Reason = cmp.Or(v.explainJobWait(w, j, ready, held), view.Reason)
	}
	if limit == 0 {
		view.Spec = "" // job lists do not need the job file, which may be long
		return view
	}

	stages := v.Stages(w, j.ID)
	for k, s := range stages {
		explained := v.withWaitReason(w, s)
		if s.Of == "" { // a search may have thousands of waiting trials
			explained = v.withOccupant(w, explained)
		}
		stages[k] = held.extendReason(explained)
	}
	if reason := v.explainFirstTooLarge(w, stages); reason != "" && !strings.HasPrefix(view.Reason, reason) {
		view.Reason = reason
	}

	parts := partSummaries{}
	if limit > 0 {
		stages = parts.countParts(stages)
	}
	view.Training = v.trainingView(w, stages)
	view.Counts = map[wire.Status]int{}
	for _, s := range stages {
		view.Counts[s.Status]++
	}

	shown := stagesToShow(stages, limit)
	view.LeftOut = len(stages) - len(shown)
	for _, s := range shown {
		view.Stages = append(view.Stages, v.stageView(w, s, parts))
	}
	return view
}

// addReservedResources sets the cores and GPUs of a job's running tasks.
func (v *View) addReservedResources(view *wire.JobView) {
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

// explainJobWait returns a better reason than the stored reason why no stage of a job works, or "". ready is its first ready stage.
func (v *View) explainJobWait(w *Watch, j *wire.Job, ready *wire.Stage, held HeldBack) string {
	for s := range v.Running(j.ID) {
		if v.withWaitReason(w, s).Status == wire.Running {
			return ""
		}
	}
	explained := held.extendReason(v.withOccupant(w, v.withWaitReason(w, ready)))
	if explained == ready && j.Reason != "" { // not a copy, so it has no better reason
		return ""
	}
	return "stage " + ready.Name + " " + explained.Reason
}

// mergedResult merges the result objects of a job's stages, except those of parts.
func (v *View) mergedResult(w *Watch, job string) map[string]json.RawMessage {
	merged := map[string]json.RawMessage{}
	stagesWithResult := allRecords[wire.Stage](v, w, tableStages, "told", job)
	for _, s := range stagesWithResult {
		if s.Of != "" {
			continue
		}
		var result map[string]json.RawMessage
		if json.Unmarshal(s.Result, &result) == nil {
			mergeResult(merged, result)
		}
		if s.TrainingSkip != nil && s.TrainingSkip.Reason != "" {
			merged["skipped"] = must(json.Marshal(s.TrainingSkip.Reason))
		}
	}
	return merged
}

// stageView returns the user-facing view of a stage, with its tasks and the counts of its parts.
func (v *View) stageView(w *Watch, s *wire.Stage, parts partSummaries) wire.StageView {
	view := wire.StageView{Stage: *s}
	view.Answers = withoutStored(s.Answers)
	view.Reason = v.ShortenGates(s.Job, s.Reason)
	if s.Waits > 0 && !s.Status.Final() {
		view.Reason = v.waitReason(s)
	}
	parts.addTo(&view)
	if view.Parts != nil && s.Kind == stagekind.Tune && s.Status != wire.Done {
		view.Parts = v.countTrials(w, s) // a trial may continue after all its stages are done
	}
	tasks := v.Tasks(w, s.Job, s.Name)
	for _, task := range tasks {
		shown := *task
		shown.Reason = v.ShortenGates(s.Job, task.Reason)
		shown.Error = v.ShortenGates(s.Job, task.Error)
		view.TaskList = append(view.TaskList, shown)
	}
	if view.Parts != nil {
		for _, part := range v.Parts(nil, s.Job, s.Name) {
			tasks = append(tasks, v.Tasks(nil, s.Job, part.Name)...)
		}
	}
	view.Workers = v.listStageWorkers(w, s, tasks)
	view.Usage = sumUsage(tasks)
	return view
}

// listStageWorkers returns the workers of a stage. An unfinished elastic stage lists only the workers that it has now.
func (v *View) listStageWorkers(w *Watch, s *wire.Stage, tasks []*wire.Task) []string {
	if s.Run != jobfile.Elastic || s.Status.Final() {
		return workersOf(tasks, v.workerHistory(w, s).Workers)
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

// waitReason names the first unfinished stage that s waits for. If all dependencies are done, s is an open fan, which
// waits for its parts.
func (v *View) waitReason(s *wire.Stage) string {
	for _, dependency := range s.After {
		if before, ok := v.Stage(nil, s.Job, dependency); !ok || before.Status != wire.Done {
			return "waits for stage " + dependency
		}
	}
	return "waits for its parts"
}

// mergeResult copies the fields of a stage's result into the result of its job. They overwrite earlier fields of the
// same name, except that the "warnings" lists are concatenated.
func mergeResult(job, stage map[string]json.RawMessage) {
	var earlier, added []string
	stageHasWarnings := json.Unmarshal(stage["warnings"], &added) == nil
	bothHaveWarnings := stageHasWarnings && json.Unmarshal(job["warnings"], &earlier) == nil
	maps.Copy(job, stage)
	if bothHaveWarnings { // concatenate them instead of overwriting the earlier warnings
		job["warnings"] = must(json.Marshal(append(earlier, added...)))
	}
}
