package jobview

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"cohort/coordinator/wire"
)

// Of returns the latest report of each of a job's tasks, in no particular order.
func (p *Progress) Of(job string) []wire.Progress {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.jobs[job]))
}

// Progress holds the latest report of each task. It is soft state on the leader: a new leader rebuilds it from the next
// reports.
type Progress struct {
	mu   sync.Mutex
	jobs map[string]map[string]wire.Progress // latest report, by job ID and then by task ID
	age  []string                            // ids of jobs, oldest first
}

// NewProgress returns an empty table.
func NewProgress() *Progress { return &Progress{jobs: map[string]map[string]wire.Progress{}} }

// maxTrackedJobs is the maximum number of jobs that Progress tracks.
const maxTrackedJobs = 1000

// Put stores a task's report. The counters in its Membership field never decrease, even if another worker takes over
// the task.
func (p *Progress) Put(q wire.Progress) {
	job, _, _ := strings.Cut(q.Task, "/")
	q.Lines = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.jobs[job] == nil {
		p.jobs[job] = map[string]wire.Progress{}
		p.age = append(p.age, job)
		if len(p.age) > maxTrackedJobs {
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

// addReports updates t with the workers' progress reports, which are more recent than the stored statistics.
func addReports(t *wire.TrainingView, reports map[string]wire.Progress) {
	all := wire.Membership{Twice: t.Twice, Reload: t.Reloads, Recoveries: t.Recoveries, LastMS: t.LastMS, WorstMS: t.WorstMS}
	for _, q := range reports {
		if stage := strings.Split(q.Task, "/"); q.Membership != nil && stage[1] == t.Stage {
			all = all.AtLeast(*q.Membership)
		}
	}
	t.Twice = all.Twice
	t.Reloads = all.Reload
	t.Recoveries = all.Recoveries
	t.LastMS = all.LastMS
	t.WorstMS = all.WorstMS
	var step int64 // the members complete each step together, but report at different times
	for k := range t.Members {
		m := &t.Members[k]
		if q := reports[m.Task]; q.Membership != nil && q.Membership.Round == t.Round {
			m.Share = q.Membership.Share
			step = max(step, q.Done)
		}
	}
	for k, worker := range t.Workers {
		if worker.Left == "" && worker.FirstStep > 0 {
			t.Workers[k].LastStep = max(worker.LastStep, step)
		}
	}
}

// fill adds the reports of a job's tasks to its view. The epoch, loss and rate come from the report with the highest
// epoch. Tasks for which isPart returns true, such as trials and folds, are ignored for these values, because they
// count their own epochs.
func (p *Progress) fill(view *wire.JobView, isPart func(task string) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	reports := p.jobs[view.ID]
	for _, task := range slices.Sorted(maps.Keys(reports)) { // in a fixed order, because reports of one epoch can differ
		q := reports[task]
		if q.Epoch >= view.Epoch && q.Epochs > 0 && !isPart(q.Task) {
			view.Epoch = q.Epoch
			view.Epochs = q.Epochs
			view.Rate = max(view.Rate, q.Rate)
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
		for n := range s.TaskList {
			k := &s.TaskList[n]
			if q, ok := reports[k.ID]; ok && k.Status == wire.Running && q.Token == k.Token {
				view.Progress = append(view.Progress, q)
				k.Granted.Cores = max(k.Granted.Cores, q.Cores)
			}
		}
	}
}
