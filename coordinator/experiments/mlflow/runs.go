package mlflow

import (
	"cmp"
	"context"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/experiments/runs"
)

type runInfo struct {
	ID          string `json:"run_id"`
	UUID        string `json:"run_uuid"`
	Name        string `json:"run_name"`
	Experiment  string `json:"experiment_id"`
	User        string `json:"user_id,omitempty"`
	Status      string `json:"status"`
	Start       int64  `json:"start_time"`
	End         *int64 `json:"end_time,omitempty"`
	ArtifactURI string `json:"artifact_uri"`
	Lifecycle   string `json:"lifecycle_stage"`
	Logged      int64  `json:"last_logged_time,omitempty"` // cohort's extension for the web UI; MLflow clients ignore it
	Children    int    `json:"child_runs,omitempty"`       // number of child runs; set only in a search with a table_view
}

func describeRunInfo(r *tracking.Run) runInfo {
	return runInfo{
		ID: r.ID, UUID: r.ID, Name: r.Name, Experiment: r.Experiment, User: r.User, Status: r.Status, Start: r.Start, End: r.End,
		ArtifactURI: r.Location, Lifecycle: tracking.Lifecycle(r.Deleted), Logged: r.Logged,
	}
}

type runReply struct {
	Info runInfo `json:"info"`
	Data struct {
		Metrics []tracking.Point `json:"metrics,omitempty"`
		Params  tracking.Pairs   `json:"params,omitempty"`
		Tags    tracking.Pairs   `json:"tags,omitempty"`
	} `json:"data"`
	Inputs struct {
		Datasets []tracking.DatasetInput `json:"dataset_inputs,omitempty"`
		Models   []tracking.ModelUse     `json:"model_inputs,omitempty"`
	} `json:"inputs"`
	Outputs struct {
		Models []tracking.ModelUse `json:"model_outputs,omitempty"`
	} `json:"outputs"`
}

func describeRun(r *tracking.Run) (reply runReply) {
	reply.Info = describeRunInfo(r)
	reply.Data.Metrics = r.Metrics
	reply.Data.Params = r.Params
	reply.Data.Tags = r.Tags
	reply.Inputs.Datasets = r.Datasets
	reply.Inputs.Models = r.Inputs
	reply.Outputs.Models = r.Outputs
	return reply
}

// findRun returns a run that a client logged, or a training job represented as a run.
func (s *server) findRun(ctx context.Context, v *state.View, id string) (*tracking.Run, error) {
	if j := findTraining(v, id); j != nil {
		return s.trainingReader(v)(j), nil
	}
	if id == "" {
		return nil, missingField("run_id")
	}
	return readStore(ctx, s, func(store *tracking.Store) (*tracking.Run, error) { return store.Run(id) })
}

func (s *server) getRun(q *request) (any, error) {
	r, err := s.findRun(q.http.Context(), q.view, cmp.Or(q.RunID, q.RunUUID))
	if err != nil {
		return nil, err
	}
	return map[string]any{"run": describeRun(r)}, nil
}

func (s *server) searchRuns(q *request) (any, error) {
	schema := search.Schema{
		Kinds: []search.Kind{search.Metric, search.Param, search.Tag, search.Dataset},
		Texts: []string{"run_id", "run_name", "status", "user_id", "artifact_uri"}, Numbers: []string{"start_time", "end_time"},
		Aliases: map[string]string{"created": "start_time", "Created": "start_time", "run name": "run_name", "Run name": "run_name", "Run Name": "run_name"},
		Ties:    []string{"start_time DESC", "run_id"},
	}
	all, err := s.listRuns(q)
	if err != nil {
		return nil, err
	}
	if q.TableView != "" {
		return searchRunTable(q, schema, all)
	}
	page, next, err := searchPage(q, schema, all)
	return listReply("runs", mapEach(page, func(r search.Record) runReply { return describeRun(runOf(r)) }), next), err
}

// runOf returns the fully loaded run for a record from listRuns.
func runOf(r search.Record) *tracking.Run {
	if t, ok := r.(*training); ok {
		return t.load()
	}
	return r.(*tracking.Run)
}

// listRuns returns the candidate runs of a search. Each is a *tracking.Run or a *training.
func (s *server) listRuns(q *request) ([]search.Record, error) {
	inView, err := parseViewType(q.RunViewType)
	if err != nil {
		return nil, err
	}
	logged, err := readStore(q.http.Context(), s, func(store *tracking.Store) (logged []*tracking.Run, _ error) {
		for _, id := range slices.Compact(slices.Sorted(slices.Values(q.ExperimentIDs))) {
			logged = store.AppendRuns(logged, id)
		}
		return logged, nil
	})
	all := make([]search.Record, 0, len(logged))
	for _, r := range slices.Backward(logged) { // newest first: most searches sort that way, so search.Select can discard the later runs early
		if inView(r.Deleted) {
			all = append(all, r)
		}
	}
	if read := s.trainingReader(q.view); slices.Contains(q.ExperimentIDs, tracking.DefaultExperiment) && inView(0) {
		for _, j := range q.view.Jobs(nil, 0) {
			if isTraining(j) {
				all = append(all, &training{job: j, read: read, run: runOfJob(j)})
			}
		}
	}
	return all, err
}

func (s *server) getMetricHistory(q *request) (any, error) {
	id := cmp.Or(q.RunID, q.RunUUID)
	if err := cmp.Or(checkGiven("run_id", id), checkGiven("metric_key", q.MetricKey)); err != nil {
		return nil, err
	}
	points, err := s.readHistory(q.http.Context(), q.view, id, q.MetricKey)
	if err != nil {
		return nil, err
	}
	first, size, err := parsePage(q, len(points)+1)
	page, next := cutPage(points, first, size)
	return listReply("metrics", page, next), err
}

// readHistory returns all points of a run's metric, or of all its metrics if key is empty.
func (s *server) readHistory(ctx context.Context, v *state.View, id, key string) ([]tracking.Point, error) {
	if j := findTraining(v, id); j != nil {
		compared, result := runs.Of(v, nil, j)
		return slices.DeleteFunc(pointsOf(j, compared, result), func(p tracking.Point) bool { return key != "" && p.Key != key }), nil
	}
	if _, err := s.findRun(ctx, v, id); err != nil {
		return nil, err
	}
	series, err := s.journal.Series(ctx, tracking.RunKey(id))
	if err != nil {
		return nil, err
	}
	return tracking.History(series, key)
}
