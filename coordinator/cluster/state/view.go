package state

import (
	"context"
	"iter"
	"slices"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// View is a consistent snapshot of the state; it never changes and may be used from any
// goroutine. The records that it returns are shared: callers must not change them.
type View struct {
	txn     *memdb.Txn
	dropped <-chan struct{} // closed when a restore replaces the database
}

// Watch supports blocking queries by tracking what was read from a View. Pass it to the View's methods, and then call
// Wait. A nil Watch tracks nothing.
type Watch struct{ set memdb.WatchSet }

func (w *Watch) add(ch <-chan struct{}) {
	if w == nil {
		return
	}
	if w.set == nil {
		w.set = memdb.NewWatchSet()
	}
	w.set.Add(ch)
}

// Wait blocks until the result of a watched read may have changed. It returns ctx's error if ctx ends first.
func (w *Watch) Wait(ctx context.Context) error { return w.set.WatchCtx(ctx) }

// HasFired reports whether Wait would return at once.
func (w *Watch) HasFired() bool {
	for changed := range w.set {
		select {
		case <-changed:
			return true
		default:
		}
	}
	return false
}

// getRecord returns the record of a table whose ID is args.
func getRecord[T any](v *View, w *Watch, table string, args ...any) (*T, bool) {
	w.add(v.dropped)
	r, ok := findRecord(w, v.txn, table, "id", args...).(*T)
	return r, ok
}

// allRecords returns all records in an index that match args, in key order.
func allRecords[T any](v *View, w *Watch, table, index string, args ...any) []*T {
	w.add(v.dropped)
	return listRecords[T](w, v.txn, table, index, args...)
}

// scanBackward iterates in descending key order over the records in an index that match args, and adds the read to w.
// It does not find packed records.
func (v *View) scanBackward(w *Watch, table, index string, args ...any) memdb.ResultIterator {
	forward := must(v.txn.Get(table, index, args...))
	w.add(forward.WatchCh())
	w.add(v.dropped)
	return must(v.txn.GetReverse(table, index, args...))
}

// Index returns the Raft index of the last command applied.
func (v *View) Index() uint64 {
	m := firstRecord[meta](v.txn, tableMeta, "id", "meta")
	if m == nil {
		return 0
	}
	return m.Index
}

// AwaitIndex blocks until the state has applied the given Raft index. It returns ctx's error if ctx ends first.
func (s *Store) AwaitIndex(ctx context.Context, index uint64) error {
	for {
		watch := &Watch{}
		m, ok := getRecord[meta](s.Read(), watch, tableMeta, "meta")
		if index == 0 || (ok && m.Index >= index) {
			return nil
		}
		if err := watch.Wait(ctx); err != nil {
			return err
		}
	}
}

// Level returns the cluster's feature level. Commands and fields from higher levels must not be written yet, so that
// the previous release can still read the state.
func (v *View) Level() int {
	m := firstRecord[meta](v.txn, tableMeta, "id", "meta")
	if m == nil {
		return 1
	}
	return m.Level
}

// Job finds a job.
func (v *View) Job(w *Watch, id string) (*wire.Job, bool) {
	return getRecord[wire.Job](v, w, tableJobs, id)
}

// Jobs lists up to limit jobs, newest first. A limit of 0 means all.
func (v *View) Jobs(w *Watch, limit int) []*wire.Job {
	newestFirst := v.scanBackward(w, tableJobs, "age")
	return collectRecords[wire.Job](newestFirst, limit)
}

// JobsNamed lists up to limit jobs with the given name, newest first. A limit of 0 means all.
func (v *View) JobsNamed(w *Watch, name string, limit int) []*wire.Job {
	newestFirst := v.scanBackward(w, tableJobs, "name", name)
	return collectRecords[wire.Job](newestFirst, limit)
}

// OpenJobs lists the unfinished jobs, oldest first.
func (v *View) OpenJobs() []*wire.Job { return allRecords[wire.Job](v, nil, tableJobs, "open") }

// Stages lists a job's stages in dependency order.
func (v *View) Stages(w *Watch, job string) []*wire.Stage {
	return allRecords[wire.Stage](v, w, tableStages, "order", job)
}

// Ready iterates in order over a job's unfinished stages whose dependencies are all done.
func (v *View) Ready(job string) iter.Seq[*wire.Stage] {
	return eachRecord[wire.Stage](v, tableStages, "ready", job)
}

// Running iterates, in order, over a job's stages that are running.
func (v *View) Running(job string) iter.Seq[*wire.Stage] {
	return eachRecord[wire.Stage](v, tableStages, "running", job)
}

// RunningTasks iterates over a stage's running tasks.
func (v *View) RunningTasks(job, stage string) iter.Seq[*wire.Task] {
	return eachRecord[wire.Task](v, tableTasks, "held", job, stage)
}

// Pending iterates over a stage's tasks that are waiting for a node.
func (v *View) Pending(job, stage string) iter.Seq[*wire.Task] {
	return eachRecord[wire.Task](v, tableTasks, "pending", job, stage)
}

// eachRecord iterates in key order over the records in an index that match args.
func eachRecord[T any](v *View, table, index string, args ...any) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for r := range scanRecords(nil, v.txn, table, index, args...) {
			if !yield(asRecord[T](r)) {
				return
			}
		}
	}
}

// Stage finds a stage.
func (v *View) Stage(w *Watch, job, name string) (*wire.Stage, bool) {
	return getRecord[wire.Stage](v, w, tableStages, job, name)
}

// Tasks lists a stage's tasks by index.
func (v *View) Tasks(w *Watch, job, stage string) []*wire.Task {
	return allRecords[wire.Task](v, w, tableTasks, "stage", job, stage)
}

// Task finds a task.
func (v *View) Task(w *Watch, id string) (*wire.Task, bool) {
	return getRecord[wire.Task](v, w, tableTasks, id)
}

// TasksOf lists the tasks that run on a node.
func (v *View) TasksOf(w *Watch, node string) []*wire.Task {
	return allRecords[wire.Task](v, w, tableTasks, "node", node)
}

// Nodes lists the nodes by id.
func (v *View) Nodes(w *Watch) []*wire.Node { return allRecords[wire.Node](v, w, tableNodes, "id") }

// Node finds a node.
func (v *View) Node(w *Watch, id string) (*wire.Node, bool) {
	return getRecord[wire.Node](v, w, tableNodes, id)
}

// Round finds the newest round of a gang or an elastic stage.
func (v *View) Round(w *Watch, job, stage string) (*wire.Round, bool) {
	return getRecord[wire.Round](v, w, tableRounds, job, stage)
}

// Datasets lists the datasets by id.
func (v *View) Datasets(w *Watch) []*wire.Dataset {
	return allRecords[wire.Dataset](v, w, tableDatasets, "id")
}

// Dataset finds a dataset.
func (v *View) Dataset(w *Watch, id string) (*wire.Dataset, bool) {
	return getRecord[wire.Dataset](v, w, tableDatasets, id)
}

// DatasetStages lists the stages that created or read a dataset, newest first.
func (v *View) DatasetStages(w *Watch, id string) []*wire.Stage {
	stages := allRecords[wire.Stage](v, w, tableStages, "dataset", id)
	slices.Reverse(stages)
	return stages
}

// Assignments returns the tasks that a worker should be running. It returns nil if session is not the node's current
// session.
func (v *View) Assignments(w *Watch, node, session string) []wire.Assignment {
	n, ok := v.Node(w, node)
	tasks := v.TasksOf(w, node) // read before the check, so that w always covers the tasks
	if !ok || n.Session != session {
		return nil
	}
	assignments := make([]wire.Assignment, 0, len(tasks))
	for _, task := range tasks {
		assignments = append(assignments, v.assignmentOf(w, task))
	}
	return assignments
}

// assignmentOf returns everything that a worker needs to run a task.
func (v *View) assignmentOf(w *Watch, task *wire.Task) wire.Assignment {
	s, _ := v.Stage(nil, task.Job, task.Stage)
	a := wire.Assignment{Task: *task, Stage: *s}
	a.Stage.Inputs = s.Resolved // workers need hashes, not references to other stages
	a.Stage.Resolved = nil
	a.Production = v.productionLineage(s)
	a.Scheduled = v.scheduledDatasetOf(s)
	a.LossCheck = v.lossCheckOf(s, "")
	a.Previous = v.previousExtraction(s)
	a.BaselineExclusions = v.baselineExclusions(s)
	a.RepeatsExport = v.repeatsExport(s)
	if level := v.Level(); level >= featurelevel.Safeguards {
		a.Level = level
	}
	if j, ok := v.Job(nil, task.Job); ok {
		a.At = j.At
		a.Priority = j.Priority
		a.Cron = v.extractionCron(j, s)
	}

	// Last is the read plan of the previous run in the stage's series. A fresh run does not build on it.
	latest := firstRecord[wire.LatestResult](v.txn, tableLatestResults, "id", s.Line)
	if latest != nil && s.Line != "" && !s.Fresh {
		a.Last = latest.Plan
	}
	if s.Answers != nil { // the worker builds only on Stored
		a.Stored = s.Answers.Stored
		a.Last = ""
		a.Stage.Inputs = withoutBase(s.Resolved)
		a.Stage.Answers = nil
	}

	if round, ok := v.Round(w, task.Job, task.Stage); ok {
		isOwnGang := round.Number == task.Token // one command assigns a gang and forms its round
		isCurrentElastic := s.Run == jobfile.Elastic && round.Number == s.Round
		if isOwnGang || isCurrentElastic {
			a.Round = round
		}
	}
	return a
}
