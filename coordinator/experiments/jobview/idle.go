package jobview

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cluster/tuning"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// workerUse describes how a stage uses the cluster's workers.
type workerUse struct {
	stage *wire.Stage // a running stage, or an open study
	idle  int         // number of idle workers that could run a task or trial of the stage

	isLarge    bool // the stage's dataset has at least wire.MinDividedEvents events
	maxWorkers int  // the job's train.workers
	running    int  // number of the stage's running tasks

	// These fields are set only for a study.
	lag              int  // the job's tune.lag
	hasFurtherTrials bool // a trial has not been proposed yet
	hasWaitingTrial  bool // a proposed trial is waiting for a worker
}

// note returns a sentence that names the key of the job file that keeps workers idle, or "" if no key does.
func (u workerUse) note() string {
	if u.idle == 0 {
		return ""
	}
	idle := describeIdle(u.idle, "worker")
	switch {
	case u.hasFurtherTrials && !u.hasWaitingTrial:
		return fmt.Sprintf("%s because tune.lag is %d; raise it to run more trials at once", idle, u.lag)
	case u.isLimitedByMaxWorkers():
		return fmt.Sprintf("%s because train.workers is %d; raise it to run stage %s on more workers", idle, u.maxWorkers, u.stage.Name)
	}
	return ""
}

// describeIdle returns a clause such as "2 workers are idle".
func describeIdle(count int, noun string) string {
	if count == 1 {
		return "1 " + noun + " is idle"
	}
	return fmt.Sprintf("%d %ss are idle", count, noun)
}

// isLimitedByMaxWorkers reports whether a higher train.workers would give the stage more workers.
func (u workerUse) isLimitedByMaxWorkers() bool {
	s := u.stage
	gainsNothing := s.Limit > 0 && s.Limit <= u.maxWorkers
	if !u.isLarge || u.running != u.maxWorkers || gainsNothing {
		return false
	}
	isDivisible := expand.CanDivide(s) && u.maxWorkers < expand.MaxDividedTasks(s.Kind)
	return s.Kind == stagekind.Train || isDivisible
}

// idleNote returns the value of wire.JobView.IdleNote.
func idleNote(v *state.View, j *wire.Job) string {
	train, trains := v.Stage(nil, j.ID, "train")
	if j.Status.Final() || j.Role == wire.Benchmark || !trains || train.Kind != stagekind.Train {
		return ""
	}
	notes := []string{idleWorkerNote(v, j, train), idleGPUNote(v, train)}
	return strings.Join(slices.DeleteFunc(notes, func(note string) bool { return note == "" }), ". ")
}

// idleGPUNote returns a sentence that names train.gpu, if a model trains on a large dataset while a GPU is idle. It concerns only
// models that do not use a GPU by default.
func idleGPUNote(v *state.View, train *wire.Stage) string {
	if train.Status != wire.Running || train.GPU > 0 || !v.ReadsLargeDataset(train) {
		return ""
	}
	var set wire.TrainSettings
	if json.Unmarshal(train.Settings, &set) != nil || !set.Model.Describe().GPUOnRequest {
		return ""
	}
	count := countIdleGPUs(v, train)
	if count == 0 {
		return ""
	}
	return describeIdle(count, "GPU") + " because train.gpu does not request a GPU; set it to 1 to train on GPUs"
}

// countIdleGPUs returns the number of GPUs that run no task, and that could run a task of the stage.
func countIdleGPUs(v *state.View, s *wire.Stage) (count int) {
	for _, n := range v.NodesFor(nil, s) {
		if !n.Usable() || !n.Runs(s) {
			continue
		}
		for k, free := range state.FreeResources(n, v.TasksOf(nil, n.ID)).GPUs {
			if free == 100 && n.GPURuns(k, s, v.Level()) {
				count++
			}
		}
	}
	return count
}

// idleWorkerNote returns the note of the job's first study or running stage that has a note.
func idleWorkerNote(v *state.View, j *wire.Job, train *wire.Stage) string {
	idle := idleWorkers(v, j.Pool)
	if len(idle) == 0 {
		return ""
	}
	for _, study := range v.Fans(j.ID) {
		if note := studyUse(v, study, idle).note(); note != "" {
			return note
		}
	}
	for s := range v.Running(j.ID) {
		if s.Of != "" { // trials and folds always have one task
			continue
		}
		if note := stageUse(v, s, train.Tasks, idle).note(); note != "" {
			return note
		}
	}
	return ""
}

// idleWorkers returns a pool's usable workers that run no task, or only services such as replicas.
func idleWorkers(v *state.View, pool string) (idle []*wire.Node) {
	isWork := func(task *wire.Task) bool {
		s, ok := v.Stage(nil, task.Job, task.Stage)
		return ok && s.Run != jobfile.Service
	}
	for _, n := range v.NodesIn(nil, pool) {
		if n.Usable() && !slices.ContainsFunc(v.TasksOf(nil, n.ID), isWork) {
			idle = append(idle, n)
		}
	}
	return idle
}

// countWithRoom returns how many of the workers have room for a task of the stage.
func countWithRoom(v *state.View, workers []*wire.Node, s *wire.Stage) (count int) {
	kind := v.GPUKindFor(nil, s)
	for _, n := range workers {
		if v.RoomBesideServices(kind.Restrict(n), s) > 0 {
			count++
		}
	}
	return count
}

func stageUse(v *state.View, s *wire.Stage, maxWorkers int, idle []*wire.Node) workerUse {
	u := workerUse{stage: s, isLarge: v.ReadsLargeDataset(s), maxWorkers: maxWorkers}
	for range v.RunningTasks(s.Job, s.Name) {
		u.running++
	}
	u.idle = countWithRoom(v, idle, s)
	return u
}

// studyUse returns a workerUse without idle workers unless the stage is a study with a running trial.
func studyUse(v *state.View, study *wire.Stage, idle []*wire.Node) workerUse {
	u := workerUse{stage: study}
	trials := v.Parts(nil, study.Job, study.Name)
	running := slices.IndexFunc(trials, func(s *wire.Stage) bool { return s.Status == wire.Running })
	var set wire.TuneSettings
	if study.Kind != stagekind.Tune || running < 0 || json.Unmarshal(study.Settings, &set) != nil {
		return u
	}
	search := tuning.Study(set)
	_, hasLastTrial := v.Stage(nil, study.Job, jobfile.TrialStage(study.Name, search.TrialCount()-1, 0))
	u.idle = countWithRoom(v, idle, trials[running])
	u.lag = search.Lag
	u.hasFurtherTrials = !hasLastTrial
	u.hasWaitingTrial = slices.ContainsFunc(trials, func(s *wire.Stage) bool { return s.Status == wire.Pending })
	return u
}
