package routes

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/privacy"
	"cohort/coordinator/scheduler/memory"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func (a *api) getStatus(w http.ResponseWriter, _ *http.Request) error {
	id, _ := a.Consensus.Leader()
	v := a.State.Read()
	peers, err := a.Consensus.Voters()
	if err != nil {
		return err
	}
	return writeAnswer(w, v.Index(), wire.StatusReply{
		Node: a.ID, Leader: id, Peers: peers, Index: v.Index(), Level: v.Level(), Version: a.Version,
		DiskFull: a.DiskFull != nil && a.DiskFull(), DiskSlow: a.Disk.IsSlow(), RebuildingIndex: a.checkIndex() != nil,
	})
}

// runNow returns the Run of a job that is submitted now. It fails until a new cluster has its feature level, because the
// level selects the version of each stage, and so the job's results.
func (a *api) runNow() (placement.Run, error) {
	v := a.State.Read()
	return placement.Run{At: a.Now().UnixMilli(), Level: v.Level()}, service.CheckStarted(v)
}

// parseAndExpand returns the specification and the stages of a new job's file.
func parseAndExpand(text string, run placement.Run) (placement.Submission, error) {
	s, err := placement.Submit(text, run)
	if err != nil {
		return s, &wire.Error{Code: wire.CodeInvalid, Message: err.Error()}
	}
	return s, nil
}

// expandJobFile does the same, and also checks that the files and datasets of the job exist.
func (a *api) expandJobFile(ctx context.Context, text string, run placement.Run) (placement.Submission, error) {
	s, err := parseAndExpand(text, run)
	if err != nil {
		return s, err
	}
	if s.Spec.Kind != "graph" {
		if err := a.checkContent(ctx, s.Spec); err != nil {
			return s, err
		}
	}
	if err := a.checkInputs(ctx, s.Spec); err != nil {
		return s, err
	}
	if err := checkScoredModel(a.State.Read(), s.Spec); err != nil {
		return s, err
	}
	if run.Level >= memory.Level {
		a.estimateImports(s.Stages, run.Level)
	}
	return s, nil
}

// estimateImports sets how much memory the stages need that read a file of events, by its size.
func (a *api) estimateImports(stages []wire.Stage, level int) {
	for k := range stages {
		s := &stages[k]
		if a.Copies == nil || s.Kind != stagekind.Import && s.Kind != stagekind.Extract {
			continue
		}
		if file, err := a.Copies.Usage(s.Inputs["events"]); err == nil { // else it reads no file, or this coordinator has no copy yet
			s.Resources.MemoryMB = memory.OfFile(file.Bytes, level)
		}
	}
}

// checkContent refuses a job whose files have not been uploaded, or whose dataset is unknown.
func (a *api) checkContent(ctx context.Context, spec jobfile.Spec) error {
	if id, ok := strings.CutPrefix(spec.Data.Events, "dataset:"); ok {
		if _, found := a.State.Read().Dataset(nil, id); !found {
			return notFound("dataset", id)
		}
	}
	for _, f := range []struct{ key, name string }{{"data.events", spec.Data.Events}, {"split.file", spec.Split.File}} {
		if f.name == "" || strings.HasPrefix(f.name, "dataset:") {
			continue
		}
		if err := a.checkFile(ctx, f.key, f.name); err != nil {
			return err
		}
	}
	return nil
}

func (a *api) submitJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.SubmitRequest](r)
	if err != nil {
		return err
	}
	run, err := a.runNow()
	if err != nil {
		return err
	}
	s, err := a.expandJobFile(r.Context(), q.Spec, run)
	if err != nil {
		return err
	}
	spec := s.Spec
	return a.proposeForID(w, r, wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{
			ID: a.newJobID(spec.Name), Name: spec.Name, Kind: spec.Kind, Priority: spec.Priority, At: run.At,
			Spec: s.Text, SpecHash: s.Hash(),
		},
		Stages: s.Stages,
	})
}

// newJobID returns a job's name and six random hex digits, as no job has them: among 5,000 runs of a name, two are more likely
// than not to draw the same. A repeated submit gets another id here, but the same request id makes it return the first job.
func (a *api) newJobID(name string) string { return unusedJobID(a.State.Read(), name, rand.Reader) }

func unusedJobID(v *state.View, name string, random io.Reader) string {
	for {
		var b [3]byte
		_, _ = io.ReadFull(random, b[:]) // that of crypto/rand never fails
		id := name + "-" + hex.EncodeToString(b[:])
		if _, taken := v.Job(nil, id); !taken {
			return id
		}
	}
}

// planJob answers what a submit of the job file would do.
func (a *api) planJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.SubmitRequest](r)
	if err != nil {
		return err
	}
	run, err := a.runNow()
	if err != nil {
		return err
	}
	s, err := parseAndExpand(q.Spec, run)
	if err != nil {
		return err
	}
	v := a.State.Read()
	return writeAnswer(w, v.Index(), wire.PlanReply{Stages: state.Planned(v, s.Spec.Name, s.Stages), Index: v.Index()})
}

func (a *api) retryJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.RetryRequest](r)
	if err != nil {
		return err
	}
	j, err := service.FindJob(a.State.Read(), nil, r.PathValue("job"))
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdRetryJob, wire.RetryJob{Job: j.ID, From: q.From, CheckIndex: q.CheckIndex})
}

// mostStages is how many stages of a job are shown without the parameter stages.
const mostStages = 200

// mostJobs is how many jobs are listed without the parameter limit.
const mostJobs = 200

// listJobs lists jobs, newest first. Those of a name have stages, unless the request says how many.
func (a *api) listJobs(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	f := state.JobFilter{Name: q.Get("name"), Search: q.Get("search"), Status: wire.Status(q.Get("status")), Starred: q.Get("starred") == "true"}
	if f.Status != "" && !slices.Contains(wire.Statuses(), f.Status) {
		return invalidRequest("status %q is unknown: use one of %v", f.Status, wire.Statuses())
	}
	limit, err := listLimit(r, mostJobs)
	if err != nil {
		return err
	}
	before, err := countParameter(r, "before", 0)
	if err != nil {
		return err
	}
	f.Before = uint64(before)
	stages := 0
	if f.Name != "" {
		stages = mostStages
	}
	if stages, err = countParameter(r, "stages", stages); err != nil {
		return err
	}
	stages = min(stages, mostStages)
	within := time.Duration(0)
	if s := q.Get("since"); s != "" {
		if within, err = time.ParseDuration(s); err != nil || within <= 0 {
			return invalidRequest("parameter \"since\": %q is not a positive duration such as 24h", s)
		}
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		if within > 0 {
			f.Since = a.Now().Add(-within).UnixMilli()
		}
		views := []wire.JobView{}
		for _, j := range v.JobsWith(on, f, limit) {
			view := a.jobView(v, nil, j, stages)
			if only := q["result"]; only != nil {
				maps.DeleteFunc(view.Result, func(key string, _ json.RawMessage) bool { return !slices.Contains(only, key) })
			}
			views = append(views, view)
		}
		return views, nil
	})
}

// jobView adds the time spent so far, and the progress of tasks, to the state's view. on may be nil.
func (a *api) jobView(v *state.View, on *state.Watch, j *wire.Job, stages int) wire.JobView {
	view := state.JobView(v, on, j, stages)
	view.Worked, view.Waited = v.TimeSpent(j, a.Now().UnixMilli())
	a.Progress.fill(&view, func(task string) bool {
		k, ok := v.Task(nil, task)
		if !ok {
			return false
		}
		s, ok := v.Stage(nil, k.Job, k.Stage)
		return ok && s.Of != ""
	})
	return view
}

func (a *api) getJob(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("job")
	stages := mostStages
	if s := r.URL.Query().Get("stages"); s == "all" {
		stages = state.AllStages
	} else if s != "" {
		n, err := strconv.Atoi(s)
		if err != nil || n < 1 {
			return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("stages %q is invalid: use a number or \"all\"", s)}
		}
		stages = n
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		j, err := service.FindJob(v, on, id)
		if err != nil {
			return nil, err
		}
		view := a.jobView(v, on, j, stages)
		view.Warning = a.warnings.of(j)
		if unreachable := a.unreachableWarning(v, j); unreachable != "" {
			view.Warning = strings.TrimSuffix(unreachable+"; "+view.Warning, "; ")
		}
		return view, nil
	})
}

func (a *api) stopJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.StopRequest](r)
	if err != nil {
		return err
	}
	j, err := service.FindJob(a.State.Read(), nil, r.PathValue("job"))
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdStopJob, wire.StopJob{Job: j.ID, Reason: q.Reason, CheckIndex: q.CheckIndex})
}

func (a *api) readLogs(w http.ResponseWriter, r *http.Request) error {
	v := a.State.Read()
	j, err := service.FindJob(v, nil, r.PathValue("job"))
	if err != nil {
		return err
	}
	q, err := parseQuery(r)
	if err != nil {
		return err
	}
	from := uint64(0)
	if s := r.URL.Query().Get("from"); s != "" {
		if from, err = strconv.ParseUint(s, 10, 64); err != nil {
			return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("from %q is not a number", s)}
		}
	}
	page, err := a.Logs.Read(r.Context(), j.ID, from, q.wait)
	if lost := context.Cause(r.Context()); lost != nil {
		return lost
	}
	if err != nil {
		return err
	}
	if !seesStudents(r) {
		page.Lines, _ = privacy.SplitLog(page.Lines)
	}
	return writeAnswer(w, v.Index(), page)
}
