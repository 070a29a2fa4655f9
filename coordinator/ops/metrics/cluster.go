package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const (
	// maxJobs is the maximum number of jobs that a scrape inspects, newest first.
	maxJobs = 1000
	// maxNames is the maximum number of job, pipeline or model names used as label values.
	maxNames = 100
)

// collectScheduler exports the workers, their cores, and the tasks that run or wait.
func (s *scrape) collectScheduler() {
	status := map[wire.NodeStatus]int{}
	free := 0
	used := 0
	// An autoscaler cannot scale down without a value, so idle pools export zeros.
	pools := map[string]taskCounts{"": {}}
	for _, n := range s.v.Nodes(nil) {
		status[n.Status]++
		tasks := s.v.TasksOf(nil, n.ID)
		count := pools[n.Pool]
		count.placed += len(tasks)
		pools[n.Pool] = count
		if !n.Usable() {
			continue
		}
		free += n.Resources.Cores
		for _, k := range tasks {
			used += k.Granted.Cores
		}
	}
	for _, k := range []wire.NodeStatus{wire.NodeReady, wire.NodeDraining, wire.NodeDown} {
		s.put("workers", float64(status[k]), string(k))
	}
	s.put("worker_cores", float64(used), "used")
	s.put("worker_cores", float64(free-used), "free")
	s.countQueue(pools)
	for pool, count := range pools {
		s.put("scheduler_tasks", float64(count.placed), "placed", pool)
		s.put("scheduler_tasks", float64(count.waiting), "waiting", pool)
		s.put("scheduler_tasks", float64(count.retried), "tried_again", pool)
	}
}

// taskCounts holds the number of a pool's tasks in each state.
type taskCounts struct{ placed, waiting, retried int }

// countQueue adds the runnable tasks that are not assigned to a worker to the counts of their pools.
func (s *scrape) countQueue(pools map[string]taskCounts) {
	for _, j := range s.v.OpenJobs() {
		count := pools[j.Pool]
		for st := range s.v.Ready(j.ID) {
			for k := range s.v.Pending(j.ID, st.Name) {
				if k.Attempt > 0 {
					count.retried++
				} else {
					count.waiting++
				}
			}
		}
		pools[j.Pool] = count
	}
}

// collectJobs counts the jobs by status, and exports the training metrics of the newest jobs.
func (s *scrape) collectJobs() {
	counts := map[wire.Status]int{}
	exported := 0
	for k, j := range s.v.Jobs(nil, 0) { // newest first
		if j.Role == wire.Benchmark || j.Kind == string(stagekind.Serve) { // replicas have the deployment metrics
			continue
		}
		counts[j.Status]++
		if k < maxJobs && exported < maxNames && s.collectTraining(j) {
			exported++
		}
	}
	for _, k := range []wire.Status{wire.Pending, wire.Running, wire.Done, wire.Failed, wire.Stopped} {
		s.put("jobs", float64(counts[k]), string(k))
	}
}

// collectTraining exports a job's training progress by stage, and the trial counts of its hyperparameter search. It
// reports whether it exported anything.
func (s *scrape) collectTraining(j *wire.Job) bool {
	best := map[string]wire.Progress{} // by stage: the report with the most epochs
	memberships := map[string]wire.Membership{}
	trials := map[wire.Status]int{}
	for _, q := range s.Progress(j.ID) {
		stage := strings.Split(q.Task, "/")
		if len(stage) != 3 || q.Epochs == 0 || strings.HasPrefix(stage[1], "tune.") {
			continue
		}
		if q.Membership != nil {
			memberships[stage[1]] = q.Membership.AtLeast(memberships[stage[1]])
		}
		if b, ok := best[stage[1]]; !ok || q.Epoch > b.Epoch || (q.Epoch == b.Epoch && q.ValidAUC > b.ValidAUC) {
			best[stage[1]] = q
		}
	}
	s.addStored(j, best)
	for _, stage := range slices.Sorted(maps.Keys(best)) {
		s.collectProgress(j, stage, best[stage])
		s.collectRounds(j, stage, memberships[stage])
	}
	for _, st := range s.studyStages(j) {
		if st.Kind == stagekind.Trial {
			trials[st.Status]++
		}
	}
	for _, k := range slices.Sorted(maps.Keys(trials)) {
		s.put("tune_trials", float64(trials[k]), j.Name, j.ID, string(k))
	}
	return len(best)+len(trials) > 0
}

// studyStages returns a job's stages if the job has a hyperparameter search. Otherwise it returns nil without reading
// them.
func (s *scrape) studyStages(j *wire.Job) []*wire.Stage {
	if _, ok := s.v.Stage(nil, j.ID, "tune"); !ok {
		return nil
	}
	return s.v.Stages(nil, j.ID)
}

// addStored fills in reports for the training stages that have no progress report, using their last stored epoch. A new
// leader has no reports until the workers next send them, and never receives reports for training that has already
// ended.
func (s *scrape) addStored(j *wire.Job, reports map[string]wire.Progress) {
	for _, t := range s.v.StoredEpochs(j.ID) {
		if _, ok := reports[t.Stage]; ok || len(t.Epochs) == 0 || strings.HasPrefix(t.Stage, "tune.") {
			continue
		}
		last := t.Epochs[len(t.Epochs)-1]
		if stage, ok := s.v.Stage(nil, j.ID, t.Stage); ok && stage.Status == wire.Done {
			last.ValidAUC = cmp.Or(stage.ModelMetrics(t.Epochs), &last).ValidAUC // as in a task's final report
		}
		reports[t.Stage] = wire.Progress{Epoch: last.Epoch, Loss: last.Loss, ValidAUC: last.ValidAUC}
	}
}

func (s *scrape) collectProgress(j *wire.Job, stage string, q wire.Progress) {
	s.put("training_epoch", float64(q.Epoch), j.Name, j.ID, stage)
	if q.Loss != 0 {
		s.put("training_loss", q.Loss, j.Name, j.ID, stage)
	}
	if q.ValidAUC != 0 {
		s.put("training_valid_auc", q.ValidAUC, j.Name, j.ID, stage)
	}
	if q.Norm != 0 {
		s.put("training_gradient_norm", q.Norm, j.Name, j.ID, stage)
	}
	current, ok := s.v.Stage(nil, j.ID, stage)
	if ok && current.Status == wire.Running && q.Task != "" { // stored epochs have no task and no throughput
		s.put("training_answers_per_second", q.Rate, j.Name, j.ID, stage)
	}
}

// collectRounds exports a training stage's worker count, and the metrics of workers joining and leaving.
func (s *scrape) collectRounds(j *wire.Job, stage string, membership wire.Membership) {
	r, ok := s.v.Round(nil, j.ID, stage)
	if !ok {
		return
	}
	s.put("training_members", float64(len(r.Members)), j.Name, j.ID, stage)
	s.put("training_rounds_total", float64(r.Count), j.Name, j.ID, stage)
	s.put("training_losses_total", float64(r.Losses), j.Name, j.ID, stage)
	s.put("training_steps_twice_total", float64(membership.Twice), j.Name, j.ID, stage)
	s.put("training_longest_recovery_seconds", float64(membership.WorstMS)/1000, j.Name, j.ID, stage)
}

// collectPipelines exports the result of the last run and the last data validation for each of the newest job names. It
// also exports the next run time of each schedule.
func (s *scrape) collectPipelines() {
	ended := map[string]bool{}
	succeeded := map[string]bool{}
	checked := map[string]bool{}
	for _, j := range s.listEndedRuns() {
		if len(ended) == maxNames && !ended[j.Name] {
			continue
		}
		if !ended[j.Name] {
			ended[j.Name] = true
			s.flag("pipeline_last_failed", j.Status == wire.Failed, j.Name)
		}
		if !succeeded[j.Name] && j.Status == wire.Done {
			succeeded[j.Name] = true
			s.put("pipeline_last_success_timestamp_seconds", millisToSeconds(j.Ended), j.Name)
			s.put("pipeline_last_duration_seconds", millisToSeconds(j.Ended-j.Submitted), j.Name)
		}
		if !checked[j.Name] {
			checked[j.Name] = s.collectValidation(j)
		}
	}
	for k, c := range s.v.Schedules(nil) {
		if k < maxNames && c.Next != 0 && !c.Paused {
			s.put("schedule_next_timestamp_seconds", millisToSeconds(c.Next), c.Name)
		}
	}
}

// listEndedRuns returns the jobs that have succeeded or failed, newest first. As for alerts, only a regular run makes up for a failed
// regular run, so it omits the other runs that follow such a failure.
func (s *scrape) listEndedRuns() (runs []*wire.Job) {
	isFailing := map[string]bool{}
	for _, j := range slices.Backward(s.v.Jobs(nil, maxJobs)) {
		if !j.Status.Final() || j.Status == wire.Stopped || j.Role == wire.Benchmark {
			continue
		}
		matters := j.Status == wire.Failed || isFailing[j.Name] // spares the other jobs a slow look at their stages
		if matters && s.v.IsRegularRun(j) {
			isFailing[j.Name] = j.Status == wire.Failed
		} else if isFailing[j.Name] {
			continue
		}
		runs = append(runs, j)
	}
	slices.Reverse(runs)
	return runs
}

func millisToSeconds(ms int64) float64 { return float64(ms) / 1000 }

// collectValidation exports the result of a job's data validation. It returns false if there is none.
func (s *scrape) collectValidation(j *wire.Job) bool {
	st, ok := s.v.Stage(nil, j.ID, "validate")
	if !ok {
		return false
	}
	r := wire.DecodeResult(st.Result)
	if r.Validation == nil {
		return false
	}
	s.flag("data_passed", r.Validation.OK, j.Name)
	s.put("data_events", float64(r.Validation.Events), j.Name)
	s.put("data_quarantined_events", float64(r.Validation.Quarantined), j.Name)
	s.put("data_rejected_rows", float64(r.Validation.Rejected), j.Name)
	return true
}

// collectAlerts counts the open incidents, and exports the receivers' errors. Rules and receivers come from the
// configuration, so there are few series.
func (s *scrape) collectAlerts() {
	type key struct{ rule, status string }
	counts := map[key]int{}
	for _, a := range s.v.OpenAlerts(nil) {
		counts[key{a.Rule, string(a.Status)}]++
	}
	for k, n := range counts {
		s.put("alerts", float64(n), k.rule, k.status)
	}
	for _, e := range s.v.ReceiverErrors(nil) {
		s.put("alert_receiver_failing", 1, e.Receiver, e.Recipient, e.Error)
	}
}
