package jobview

import (
	"slices"
	"strings"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Builder builds views on the leader, which knows more than the replicated state. It is safe for concurrent use.
type Builder struct {
	Progress *Progress
	Now      func() time.Time
	// HeldBack returns the stages of a job that reservations or idle tasks have held back.
	HeldBack func(job string) state.HeldBack
	// LacksHistories reports whether the coordinators lack the mask key of a job's students.
	LacksHistories func(v *state.View, j *wire.Job) bool
	// DescribeUnreachable says why the leader cannot connect to a worker's address, or returns nil. key is the address's configuration key.
	DescribeUnreachable func(worker, key, addr string) []string

	fileWarnings jobWarnings
}

// Listed returns a job's view for a list. Unless resultKeys is nil, the result has only these keys. See Of for limit.
func (b *Builder) Listed(v *state.View, w *state.Watch, j *wire.Job, limit int, resultKeys []string) wire.JobView {
	view := b.withProgress(v, w, j, limit, nil)
	addNotices(v, &view)
	if resultKeys != nil {
		view.Result = view.Result.Only(resultKeys...)
	}
	describeSearchedValues(v, &view) // after the filter, because a study's result can be large
	return view
}

// Detailed returns the view of a single job, with the notes and warnings that are too slow for a list. See Of for limit.
func (b *Builder) Detailed(v *state.View, w *state.Watch, j *wire.Job, limit int) wire.JobView {
	view := b.withProgress(v, w, j, limit, b.HeldBack(j.ID))
	describeSearchedValues(v, &view)
	view.IdleNote = idleNote(v, j)
	if b.LacksHistories(v, j) {
		addResultWarning(&view, missingHistories)
	}
	warnings := []string{suspendedWarning(v, w, j), b.unreachableWarning(v, j), b.fileWarnings.of(j)}
	view.Warning = strings.Join(slices.DeleteFunc(warnings, func(warning string) bool { return warning == "" }), "; ")
	addNotices(v, &view)
	return view
}

// addNotices sets the notices of a view whose result and warning are complete.
func addNotices(v *state.View, view *wire.JobView) {
	view.Notices = append(newNotices(wire.NoticeJob, view.Warning), Notices(v, &view.Job, view.Result)...)
}

// withProgress returns a job's view with the time spent so far and the progress of its tasks.
func (b *Builder) withProgress(v *state.View, w *state.Watch, j *wire.Job, limit int, held state.HeldBack) wire.JobView {
	view := WithHeldBack(v, w, j, limit, held)
	view.Worked, view.Waited = v.TimeSpent(j, b.Now().UnixMilli())
	b.Progress.fill(&view, func(task string) bool {
		k, ok := v.Task(nil, task)
		if !ok {
			return false
		}
		s, ok := v.Stage(nil, k.Job, k.Stage)
		return ok && s.Of != ""
	})
	fillEndedTraining(v, &view)
	return view
}
