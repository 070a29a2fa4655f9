package mlflow

import (
	"cmp"
	"slices"

	"cohort/coordinator/mlflow/search"
	"cohort/coordinator/runs"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// cacheBytes bounds what is kept of jobs that have ended: about 30,000 of them.
const cacheBytes = 128 << 20

// runKey names a job as it stands.
type runKey struct {
	job      string
	modified uint64
	at       int64  // when it was submitted: a restored cluster has indexes again that it had before
	erased   uint64 // the last erasure of students, which replaces data sets in jobs and does not count as their change
}

// run is a job as a run. Its data are read only if a search or the answer needs them.
type run struct {
	job  *wire.Job
	read func(*wire.Job) *runData
	data *runData
}

func (r *run) load() *runData {
	if r.data == nil {
		r.data = r.read(r.job)
	}
	return r.data
}

// reader returns the function that reads the data of jobs in a view.
func (s *server) reader(v *state.View) func(*wire.Job) *runData {
	erased := v.ErasedThrough()
	return func(j *wire.Job) *runData {
		key := runKey{j.ID, j.ModifyIndex, j.Submitted, erased}
		d := s.ended.Get(key)
		if d == nil {
			if d = readRunData(v, j); j.Status.Final() {
				s.ended.Put(key, d)
			}
		}
		return d
	}
}

func isTraining(j *wire.Job) bool { return j.Kind == "train" || j.Kind == "pipeline" }

func statusOf(j *wire.Job) string {
	switch j.Status {
	case wire.Pending:
		return "SCHEDULED"
	case wire.Done:
		return "FINISHED"
	case wire.Failed:
		return "FAILED"
	case wire.Stopped:
		return "KILLED"
	case wire.Running:
	}
	return "RUNNING"
}

// runArtifacts returns where the files of a job's run are, below artifactScheme.
func runArtifacts(job string) string { return defaultExperimentID + "/" + job + "/artifacts" }

// Lookup implements search.Record.
func (r *run) Lookup(f search.Field) (search.Value, bool) {
	if f.Kind != search.Attribute {
		return r.load().lookup(f)
	}
	switch j := r.job; f.Key {
	case "run_id":
		return text(j.ID)
	case "run_name":
		return text(j.NicknameOrDefault())
	case "status":
		return text(statusOf(j))
	case "artifact_uri":
		return text(artifactScheme + runArtifacts(j.ID))
	case "start_time":
		return number(j.Submitted)
	case "end_time":
		return search.Value{Number: float64(j.Ended)}, j.Ended > 0
	}
	return search.Value{}, false
}

type runInfo struct {
	ID          string `json:"run_id"`
	UUID        string `json:"run_uuid"`
	Name        string `json:"run_name"`
	Experiment  string `json:"experiment_id"`
	Status      string `json:"status"`
	Start       int64  `json:"start_time"`
	End         int64  `json:"end_time,omitempty"`
	ArtifactURI string `json:"artifact_uri"`
	Lifecycle   string `json:"lifecycle_stage"`
}

type runReply struct {
	Info   runInfo  `json:"info"`
	Data   *runData `json:"data"`
	Inputs struct {
		Datasets []datasetInput `json:"dataset_inputs,omitempty"`
	} `json:"inputs"`
}

func (r *run) reply() runReply {
	j := r.job
	reply := runReply{Data: r.load(), Info: runInfo{
		ID: j.ID, UUID: j.ID, Name: j.NicknameOrDefault(), Experiment: defaultExperimentID, Status: statusOf(j),
		Start: j.Submitted, End: j.Ended, ArtifactURI: artifactScheme + runArtifacts(j.ID), Lifecycle: "active",
	}}
	reply.Inputs.Datasets = reply.Data.datasets
	return reply
}

func findTraining(v *state.View, id string) (*wire.Job, error) {
	j, ok := v.Job(nil, id)
	if !ok || !isTraining(j) {
		return nil, notFound("no run has the id %q: runs are the jobs of kind train and pipeline, by their ids", id)
	}
	return j, nil
}

func (s *server) getRun(q *request) (any, error) {
	j, err := findTraining(q.view, cmp.Or(q.RunID, q.RunUUID))
	if err != nil {
		return nil, err
	}
	return map[string]any{"run": (&run{job: j, read: s.reader(q.view)}).reply()}, nil
}

func (s *server) searchRuns(q *request) (any, error) {
	schema := search.Schema{
		Kinds: []search.Kind{search.Metric, search.Param, search.Tag, search.Dataset},
		Texts: []string{"run_id", "run_name", "status", "user_id", "artifact_uri"}, Numbers: []string{"start_time", "end_time"},
		Aliases: map[string]string{"created": "start_time", "Created": "start_time", "run name": "run_name", "Run name": "run_name", "Run Name": "run_name"},
	}
	var all []*run
	if read := s.reader(q.view); slices.Contains(q.ExperimentIDs, defaultExperimentID) && !q.asksForDeleted() {
		for _, j := range q.view.Jobs(nil, 0) { // the newest first
			if isTraining(j) {
				all = append(all, &run{job: j, read: read})
			}
		}
	}
	page, next, err := searchPage(q, schema, all)
	replies := make([]runReply, len(page))
	for k, r := range page {
		replies[k] = r.reply()
	}
	return listReply("runs", replies, next), err
}

func (s *server) getMetricHistory(q *request) (any, error) {
	j, err := findTraining(q.view, cmp.Or(q.RunID, q.RunUUID))
	if err != nil {
		return nil, err
	}
	compared, result := runs.Of(q.view, nil, j)
	points := slices.DeleteFunc(pointsOf(j, compared, result), func(p point) bool { return p.Key != q.MetricKey })
	page, next, err := pageOf(q, points, largestPage)
	return listReply("metrics", page, next), err
}
