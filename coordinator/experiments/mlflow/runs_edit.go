package mlflow

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// newID returns a random ID for a run or logged model, and a generated name to use as its default.
func newID() (id, name string) {
	var bits [16]byte
	_, _ = rand.Read(bits[:]) // never fails
	id = hex.EncodeToString(bits[:])
	return id, (&wire.Job{ID: id}).NicknameOrDefault()
}

// runRef identifies the run that a call changes.
type runRef struct {
	RunID   string `json:"run_id"`
	RunUUID string `json:"run_uuid"` // name of run_id in old clients
}

func (o runRef) id() string { return cmp.Or(o.RunID, o.RunUUID) }

// runChange has the fields of the calls that change a run, except for the calls that log metrics and models.
type runChange struct {
	runRef
	Experiment string         `json:"experiment_id"`
	User       string         `json:"user_id"`
	Name       string         `json:"run_name"`
	Status     string         `json:"status"`
	Start      integer        `json:"start_time"`
	End        *integer       `json:"end_time"`
	Tags       tracking.Pairs `json:"tags"`
	tracking.Pair
}

func (s *server) createRun(ctx context.Context, q *runChange) (any, error) {
	err := cmp.Or(checkPairs("tags", truncateValues(q.Tags, maxTagLen), maxTagLen), checkCharacters("run_name", q.Name, maxTagLen),
		checkCharacters("user_id", q.User, maxNameLen), checkCharacters("experiment_id", q.Experiment, maxKeyLen))
	if err != nil {
		return nil, err
	}
	id, defaultName := newID()
	tagged := tracking.Pairs{}.With(q.Tags...).Get(tracking.NameTag)
	if q.Name != "" && tagged != "" && q.Name != tagged {
		return nil, service.Invalid("run_name is %.100q, but the tag %s is %.100q: they must be equal", q.Name, tracking.NameTag, tagged)
	}
	made := &tracking.Run{ID: id, Experiment: q.Experiment, Name: cmp.Or(q.Name, tagged, defaultName), User: q.User, Start: int64(q.Start), Tags: q.Tags}
	r, err := commitChange[*tracking.Run](ctx, s, tracking.Change{CreateRun: made}, "create run "+id)
	if err != nil {
		return nil, err
	}
	return map[string]any{"run": describeRun(r)}, nil
}

// editRun validates and commits a change to a run. fault is the result of the caller's own validation; if it is not
// nil, nothing is committed.
func (s *server) editRun(ctx context.Context, c tracking.EditRun, points []tracking.Point, fault error) (*tracking.Run, error) {
	err := cmp.Or(checkID("run_id", c.ID), fault,
		checkPairs("params", truncateValues(c.Params, maxParamLen), maxParamLen), checkPairs("tags", truncateValues(c.Tags, maxTagLen), maxTagLen))
	if err != nil {
		return nil, err
	}
	if findTraining(s.State.Read(), c.ID) != nil {
		return nil, refuseTraining(c.ID)
	}
	what := ""
	if c.Deleted != nil {
		what = map[bool]string{true: "delete run ", false: "restore run "}[*c.Deleted] + c.ID
	}
	return commitChange[*tracking.Run](ctx, s, tracking.Change{EditRun: &c, Points: points}, what)
}

// logToRun is like editRun for a call with an empty response.
func (s *server) logToRun(ctx context.Context, c tracking.EditRun, fault error) (any, error) {
	_, err := s.editRun(ctx, c, nil, fault)
	return struct{}{}, err
}

func checkRunStatus(status string) error {
	if known := []string{"RUNNING", "SCHEDULED", "FINISHED", "FAILED", "KILLED"}; status != "" && !slices.Contains(known, status) {
		return service.Invalid("Invalid value %.40q for parameter 'status' supplied: it must be one of %v", status, known)
	}
	return nil
}

func (s *server) updateRun(ctx context.Context, q *runChange) (any, error) {
	c := tracking.EditRun{ID: q.id(), Status: q.Status, End: (*int64)(q.End)}
	if q.Name != "" {
		c.Tags = tracking.Pairs{{Key: tracking.NameTag, Value: q.Name}}
	}
	r, err := s.editRun(ctx, c, nil, checkRunStatus(q.Status))
	if err != nil {
		return nil, err
	}
	return map[string]any{"run_info": describeRunInfo(r)}, nil
}

func (s *server) deleteRun(ctx context.Context, q *runChange) (any, error) {
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Deleted: new(true)}, nil)
}

func (s *server) restoreRun(ctx context.Context, q *runChange) (any, error) {
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Deleted: new(false)}, nil)
}

func (s *server) logParam(ctx context.Context, q *runChange) (any, error) {
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Params: tracking.Pairs{q.Pair}}, checkKey("key", q.Key))
}

func (s *server) setRunTag(ctx context.Context, q *runChange) (any, error) {
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Tags: tracking.Pairs{q.Pair}}, checkKey("key", q.Key))
}

func (s *server) deleteRunTag(ctx context.Context, q *runChange) (any, error) {
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), DropTag: q.Key}, checkID("key", q.Key))
}

// metric is a point as a client sends it.
type metric struct {
	Key     string          `json:"key"`
	Value   *tracking.Float `json:"value"`
	Time    *integer        `json:"timestamp"`
	Step    integer         `json:"step"`
	Model   string          `json:"model_id"`
	Dataset string          `json:"dataset_name"`
	Digest  string          `json:"dataset_digest"`
}

// parse validates the metric and converts it to a point of the given run. Errors name the bare field, such as "key";
// see withFieldPrefix.
func (m *metric) parse(run string) (p tracking.Point, err error) {
	switch err := checkKey("key", m.Key); {
	case err != nil:
		return p, err
	case m.Value == nil:
		return p, missingField("value")
	case m.Time == nil:
		return p, missingField("timestamp")
	case *m.Time < 0:
		return p, service.Invalid("Invalid value %d for parameter 'timestamp' supplied: it is negative", *m.Time)
	}
	value := max(-math.MaxFloat64, min(*m.Value, math.MaxFloat64)) // clamp infinities, as MLflow's server does; NaN is kept
	p = tracking.Point{Key: m.Key, Value: value, Time: int64(*m.Time), Step: int64(m.Step)}
	if m.Model != "" {
		p.Of = &tracking.Of{Model: m.Model, Run: run, Dataset: m.Dataset, Digest: m.Digest}
	}
	return p, cmp.Or(checkCharacters("dataset_name", m.Dataset, maxNameLen), checkCharacters("dataset_digest", m.Digest, maxNameLen))
}

type logMetric struct {
	runRef
	metric
}

func (s *server) logMetric(ctx context.Context, q *logMetric) (any, error) {
	p, fault := q.parse(q.id())
	_, err := s.editRun(ctx, tracking.EditRun{ID: q.id()}, []tracking.Point{p}, fault)
	return struct{}{}, err
}

type logBatch struct {
	runRef
	Metrics []metric       `json:"metrics"`
	Params  tracking.Pairs `json:"params"`
	Tags    tracking.Pairs `json:"tags"`
}

func (q *logBatch) parsePoints() (points []tracking.Point, err error) {
	if len(q.Metrics) > maxPairs {
		return nil, service.Invalid("metrics has %d entries, but the maximum is %d: split them among several requests", len(q.Metrics), maxPairs)
	}
	points = make([]tracking.Point, len(q.Metrics))
	for k := range q.Metrics {
		if points[k], err = q.Metrics[k].parse(q.id()); err != nil {
			return nil, withFieldPrefix(err, fmt.Sprintf("metrics[%d].", k))
		}
	}
	return points, nil
}

func (s *server) logBatch(ctx context.Context, q *logBatch) (any, error) {
	points, fault := q.parsePoints()
	_, err := s.editRun(ctx, tracking.EditRun{ID: q.id(), Params: q.Params, Tags: q.Tags}, points, fault)
	return struct{}{}, err
}

// logUses has the fields of the calls that log a run's inputs and outputs.
type logUses struct {
	runRef
	Datasets []tracking.DatasetInput `json:"datasets"`
	Models   []struct {
		ID   string  `json:"model_id"`
		Step integer `json:"step"`
	} `json:"models"`
	ModelJSON string `json:"model_json"`
}

func (q *logUses) parseModels() (uses []tracking.ModelUse, fault error) {
	if len(q.Models)+len(q.Datasets) > maxPairs {
		return nil, service.Invalid("the request has more than %d models and datasets: split them among several requests", maxPairs)
	}
	for k, m := range q.Models {
		uses = append(uses, tracking.ModelUse{Model: m.ID, Step: int64(m.Step)})
		fault = cmp.Or(fault, checkID(fmt.Sprintf("models[%d].model_id", k), m.ID))
	}
	return uses, fault
}

func (s *server) logInputs(ctx context.Context, q *logUses) (any, error) {
	models, fault := q.parseModels()
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Datasets: q.Datasets, Inputs: models}, cmp.Or(fault, checkDatasets(q.Datasets)))
}

func checkDatasets(inputs []tracking.DatasetInput) (fault error) {
	for k, in := range inputs {
		field := fmt.Sprintf("datasets[%d].", k)
		fault = cmp.Or(fault, checkGiven(field+"dataset.name", in.Dataset.Name), checkCharacters(field+"dataset.name", in.Dataset.Name, maxNameLen),
			checkID(field+"dataset.digest", in.Dataset.Digest), checkPairs(field+"tags", in.Tags, maxNameLen),
			checkCharacters(field+"dataset.source", in.Dataset.Source, maxSourceLen))
	}
	return fault
}

func (s *server) logOutputs(ctx context.Context, q *logUses) (any, error) {
	models, fault := q.parseModels()
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Outputs: models}, fault)
}

// logModel records in a tag that an MLflow 2.x client has logged a model among the run's artifacts.
func (s *server) logModel(ctx context.Context, q *logUses) (any, error) {
	var model struct {
		Run     *string                               `json:"run_id"`
		Path    *string                               `json:"artifact_path"`
		Created *string                               `json:"utc_time_created"`
		UUID    *string                               `json:"model_uuid"`
		Flavors map[string]map[string]json.RawMessage `json:"flavors"`
	}
	if err := json.Unmarshal([]byte(q.ModelJSON), &model); err != nil {
		return nil, service.Invalid("Malformed model info in 'model_json': %v", err)
	}
	if model.Run == nil || model.Path == nil || model.Created == nil || model.Flavors == nil {
		return nil, service.Invalid("Model json is missing mandatory fields: it must have run_id, artifact_path, utc_time_created and flavors")
	}
	for _, flavor := range model.Flavors {
		delete(flavor, "config") // the config may be large, and the model's own file also contains it
	}
	text, fault := json.Marshal(model)
	return s.logToRun(ctx, tracking.EditRun{ID: q.id(), Model: string(text)}, fault)
}
