package mlflow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"cohort/coordinator/mlflow/search"
	"cohort/coordinator/runs"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// runData is what a run has beside its attributes.
type runData struct {
	Metrics  []point `json:"metrics"` // the last point of each
	Params   pairs   `json:"params"`
	Tags     pairs   `json:"tags"`
	datasets []datasetInput
}

// point is a value of a metric.
type point struct {
	Key   string  `json:"key"`
	Value float64 `json:"value"`
	Time  int64   `json:"timestamp"`
	Step  int     `json:"step"`
}

type datasetInput struct {
	Tags    pairs `json:"tags"`
	Dataset struct {
		Name       string `json:"name"`
		Digest     string `json:"digest"`
		SourceType string `json:"source_type"`
		Source     string `json:"source"`
	} `json:"dataset"`
}

// size returns about how many bytes of memory the data take.
func (d *runData) size() int64 {
	n := 500 + 40*len(d.Metrics)
	for _, p := range slices.Concat(d.Params, d.Tags) {
		n += 40 + len(p.Key) + len(p.Value)
	}
	return int64(n)
}

func (d *runData) lookup(f search.Field) (search.Value, bool) {
	switch f.Kind {
	case search.Param:
		return d.Params.lookup(f.Key)
	case search.Tag:
		return d.Tags.lookup(f.Key)
	case search.Metric:
		if k := slices.IndexFunc(d.Metrics, func(p point) bool { return p.Key == f.Key }); k >= 0 {
			return search.Value{Number: d.Metrics[k].Value}, true
		}
	case search.Dataset:
		for _, in := range d.datasets { // there is one at most
			return text(map[string]string{"name": in.Dataset.Name, "digest": in.Dataset.Digest, "context": "training"}[f.Key])
		}
	case search.Attribute:
	}
	return search.Value{}, false
}

// jobResult has the members of a job's result that its run shows.
type jobResult struct {
	Baselines map[string]wire.Measures
	Model     string
	Version   int
	Weights   string
}

func decodeResult(members map[string]json.RawMessage) (r jobResult) {
	for name, into := range map[string]any{"baselines": &r.Baselines, "model": &r.Model, "version": &r.Version, "weights_sha256": &r.Weights} {
		_ = json.Unmarshal(members[name], into) // what a job has not come to is absent
	}
	return r
}

func readRunData(v *state.View, j *wire.Job) *runData {
	compared, members := runs.Of(v, nil, j)
	d, result := &runData{Metrics: []point{}, datasets: datasetsOf(v, j)}, decodeResult(members)
	compared.Epochs = compared.Epochs[max(0, len(compared.Epochs)-1):]
	d.Metrics = append(d.Metrics, pointsOf(j, compared, members)...)
	params := map[string]string{}
	for key, value := range runs.Settings(j, members) {
		if s, ok := value.(string); ok {
			params[key] = s
		} else if text, err := json.Marshal(value); err == nil && value != nil {
			params[key] = string(text)
		}
	}
	tags := map[string]string{
		"mlflow.runName": compared.Nickname, "mlflow.note.content": j.Marks.Note, "cohort.name": j.Name, "cohort.kind": j.Kind,
		"cohort.schedule": j.Schedule, "cohort.weights_sha256": result.Weights,
	}
	if j.Marks.Starred {
		tags["cohort.starred"] = "true"
	}
	if result.Version > 0 {
		tags["cohort.model"] = fmt.Sprintf("models:/%s/%d", result.Model, result.Version)
	}
	d.Params, d.Tags = pairsOf(params), pairsOf(tags)
	return d
}

// pointsOf returns the points of all metrics of a job: those of its epochs, with the epoch as the step, and those of its model.
// Epochs have no times of their own, so all are dated by the end of the job, or by its submission until then.
func pointsOf(j *wire.Job, r wire.ComparedRun, members map[string]json.RawMessage) (all []point) {
	add := func(key string, value float64, step int) {
		all = append(all, point{Key: key, Value: value, Time: cmp.Or(j.Ended, j.Submitted), Step: step})
	}
	for _, e := range r.Epochs {
		add("loss", e.Loss, e.Epoch)
		add("valid_loss", e.ValidLoss, e.Epoch)
		add("valid_auc", e.ValidAUC, e.Epoch)
		add("valid_accuracy", e.ValidAccuracy, e.Epoch)
		add("learning_rate", e.Rate, e.Epoch)
	}
	if r.Best != nil {
		add("best_valid_auc", r.Best.ValidAUC, 0)
		add("best_epoch", float64(r.Best.Epoch), 0)
	}
	if t := r.Test; t != nil {
		add("test_auc", t.AUC, 0)
		add("test_accuracy", t.Accuracy, 0)
		add("test_f1", t.F1, 0)
		add("test_log_loss", t.LogLoss, 0)
		add("test_calibration_error", t.Calibration, 0)
	}
	baselines := decodeResult(members).Baselines
	for _, name := range []string{"logistic", "skill_mean"} {
		if m, ok := baselines[name]; ok {
			add(name+"_auc", m.AUC, 0)
		}
	}
	return all
}

// digestLength is how much of a data set's id is its digest. Commands take that as the id.
const digestLength = 12

// datasetsOf returns the data set that a job has made its shards of, if that is still there.
func datasetsOf(v *state.View, j *wire.Job) []datasetInput {
	for _, s := range v.Stages(nil, j.ID) {
		if d, ok := v.Dataset(nil, s.Resolved["dataset"]); ok && s.Kind == stagekind.Shard {
			in := datasetInput{Tags: pairs{{"mlflow.data.context", "training"}}}
			in.Dataset.Name, in.Dataset.Digest = d.Name, fmt.Sprintf("%.*s", digestLength, d.ID)
			in.Dataset.SourceType, in.Dataset.Source = "cohort", fmt.Sprintf(`{"dataset": %q}`, d.ID)
			return []datasetInput{in}
		}
	}
	return nil
}
