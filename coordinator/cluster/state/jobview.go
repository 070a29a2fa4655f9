package state

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// AllStages as the limit of JobView means all stages of the job, parts included.
const AllStages = -1

// JobView returns what users see of a job, with up to limit of its stages in their order: the
// most relevant ones (see stagesToShow). With limit 0 there are no stages and no job file.
// Stages that are parts of another are only counted there, unless limit is AllStages. Result
// merges the result objects of the stages that are not parts; later stages win. The caller fills
// in the progress of running tasks.
func JobView(v *View, w *Watch, j *wire.Job, limit int) wire.JobView {
	view := wire.JobView{Job: *j, Nickname: j.NicknameOrDefault(), Result: map[string]json.RawMessage{}}
	for _, s := range allRecords[wire.Stage](v, w, tableStages, "told", j.ID) {
		var part map[string]json.RawMessage
		if s.Of == "" && json.Unmarshal(s.Result, &part) == nil {
			maps.Copy(view.Result, part)
		}
	}
	if s := firstRecord[wire.Stage](v.txn, tableStages, "ready", j.ID); s != nil && j.Reason != "" {
		if explained := v.withWaitReason(w, s); explained != s {
			view.Reason = "stage " + s.Name + " " + explained.Reason
		}
	}
	if limit == 0 {
		view.Spec = "" // the job is shown in a list, where the file is of no use and may be long
		return view
	}
	stages, parts := v.Stages(w, j.ID), summary{}
	for k, s := range stages {
		stages[k] = v.withWaitReason(w, s)
	}
	if never := v.stageTooLarge(w, stages); never != "" {
		view.Reason = never
	}
	if limit > 0 {
		stages = parts.countParts(stages)
	}
	view.Counts = map[wire.Status]int{}
	view.Training = v.trainingView(w, stages)
	for _, s := range stages {
		view.Counts[s.Status]++
	}
	shown := stagesToShow(stages, limit)
	view.LeftOut = len(stages) - len(shown)
	for _, s := range shown {
		sv := wire.StageView{Stage: *s}
		if s.Waits > 0 && !s.Status.Final() {
			sv.Reason = v.waitReason(s)
		}
		parts.addTo(&sv)
		for _, k := range v.Tasks(w, j.ID, s.Name) {
			sv.TaskList = append(sv.TaskList, *k)
		}
		view.Stages = append(view.Stages, sv)
	}
	return view
}

// stagesToShow picks limit stages that a person would look for: failed, running and ready ones,
// then those that ended last, then those to come.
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

// waitReason names the first unfinished stage that s waits for.
func (v *View) waitReason(s *wire.Stage) string {
	for _, a := range s.After {
		if before, ok := v.Stage(nil, s.Job, a); !ok || before.Status != wire.Done {
			return "waits for stage " + a
		}
	}
	return "waits for its parts"
}
