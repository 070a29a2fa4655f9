package routes

import (
	"net/http"
	"strings"
	"sync"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
)

func (a *api) reportResult(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.TaskResult](r)
	if err != nil {
		return err
	}
	if err := a.signModel(r.Context(), &q); err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdTaskResult, q)
}

func (a *api) putPlan(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.PutPlan](r)
	if err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdPutPlan, q)
}

func (a *api) putCheckpoint(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.PutCheckpoint](r)
	if err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdPutCheckpoint, q)
}

// reportProgress stores a task's progress and the lines of its log. Progress under an old token
// is ignored, unless the task has ended.
func (a *api) reportProgress(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.Progress](r)
	if err != nil {
		return err
	}
	k, ok := a.State.Read().Task(nil, q.Task)
	if !ok {
		return notFound("task", q.Task)
	}
	if len(q.Lines) > 0 {
		if err := a.Logs.Append(r.Context(), q.Task, q.Lines); err != nil {
			return err
		}
	}
	if k.Token == q.Token || k.Status.Final() {
		a.Progress.put(q)
	}
	return writeAnswer(w, 0, struct{}{})
}

// requestRound records that a task waits for its next round.
func (a *api) requestRound(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.RoundRequest](r)
	if err != nil {
		return err
	}
	if _, ok := a.State.Read().Task(nil, q.Task); !ok {
		return notFound("task", q.Task)
	}
	a.RoundRequests.Add(q)
	return writeAnswer(w, 0, struct{}{})
}

// Progress has the last report of each task. It is the leader's soft state: a new leader gets it
// back with the next reports.
type Progress struct {
	mu   sync.Mutex
	jobs map[string]map[string]wire.Progress // job → task → last report
	age  []string                            // ids of jobs, oldest first
}

// NewProgress returns an empty table.
func NewProgress() *Progress { return &Progress{jobs: map[string]map[string]wire.Progress{}} }

// keepJobs is how many jobs Progress keeps.
const keepJobs = 1000

// put stores a task's report. The counts of its membership never go down, even if another worker
// takes the task over.
func (p *Progress) put(q wire.Progress) {
	job, _, _ := strings.Cut(q.Task, "/")
	q.Lines = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.jobs[job] == nil {
		p.jobs[job] = map[string]wire.Progress{}
		p.age = append(p.age, job)
		if len(p.age) > keepJobs {
			delete(p.jobs, p.age[0])
			p.age = p.age[1:]
		}
	}
	if old := p.jobs[job][q.Task].Membership; old != nil {
		counts := *old
		if q.Membership != nil {
			counts = q.Membership.AtLeast(counts)
		}
		q.Membership = &counts
	}
	p.jobs[job][q.Task] = q
}

// addReports adds what the members have reported about their rounds.
func addReports(t *wire.TrainingView, reports map[string]wire.Progress) {
	var all wire.Membership
	for _, q := range reports {
		if stage := strings.Split(q.Task, "/"); q.Membership != nil && stage[1] == t.Stage {
			all = all.AtLeast(*q.Membership)
		}
	}
	t.Twice, t.Reloads, t.Recoveries, t.LastMS, t.WorstMS = all.Twice, all.Reload, all.Recoveries, all.LastMS, all.WorstMS
	for k := range t.Members {
		m := &t.Members[k]
		if q := reports[m.Task].Membership; q != nil && q.Round == t.Round {
			m.Share = q.Share
		}
	}
}

// fill adds the reports of a job's tasks to its view. Epoch, loss and rate come from the report
// that is furthest. isPart reports whether a task's stage is a part of another: its epochs are
// not those of the job.
func (p *Progress) fill(view *wire.JobView, isPart func(task string) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	reports := p.jobs[view.ID]
	for _, q := range reports {
		if q.Epoch >= view.Epoch && q.Epochs > 0 && !isPart(q.Task) {
			view.Epoch, view.Epochs, view.Rate = q.Epoch, q.Epochs, max(view.Rate, q.Rate)
			view.LengthNote = q.LengthNote
			if q.Loss != 0 {
				view.Loss = q.Loss
			}
			if q.ValidAUC != 0 {
				view.ValidAUC = q.ValidAUC
			}
		}
	}
	if view.Training != nil {
		addReports(view.Training, reports)
	}
	for _, s := range view.Stages {
		for _, k := range s.TaskList {
			if q, ok := reports[k.ID]; ok && k.Status == wire.Running && q.Token == k.Token {
				view.Progress = append(view.Progress, q)
			}
		}
	}
}
