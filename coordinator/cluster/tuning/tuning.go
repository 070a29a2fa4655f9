// Package tuning converts the stages of a hyperparameter search to the types of package tune. The scheduler, the views and the
// stage that collects the trials must all describe the same search.
package tuning

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt/tune"
)

// Study returns the search that a study's settings describe.
func Study(s wire.TuneSettings) tune.Study {
	t := s.Tune
	study := tune.Study{
		Sampler:   t.Sampler,
		Startup:   t.Startup,
		Lag:       max(t.Lag, 1),
		Seed:      t.Seed,
		Trials:    t.Trials,
		Rungs:     t.Rungs,
		Reduction: t.Reduction,
		Epochs:    TrialEpochs(s),
	}
	for _, name := range slices.Sorted(maps.Keys(t.Space)) {
		p := tuneParameter(name, t.Space[name])
		if s.Baseline && p.Int {
			p.Multiple = s.Train.Model.Describe().Multiples[name]
		}
		study.Space = append(study.Space, p)
	}
	if s.Baseline {
		study.Baseline = ownSettings(s)
	}
	return study
}

// TrialEpochs returns the maximum number of epochs for a trial.
func TrialEpochs(s wire.TuneSettings) int {
	if s.Tune.Epochs > 0 {
		return s.Tune.Epochs
	}
	return s.Train.Train.Epochs
}

// tuneParameter converts a hyperparameter's domain in the job file to the form that package tune uses.
func tuneParameter(name string, d jobfile.TuneDomain) tune.Param {
	p := tune.Param{Name: name, Step: d.Step, Log: d.Log, Int: d.Int}
	for _, v := range d.Values {
		text, err := json.Marshal(v)
		if err != nil { // cannot happen: the value was decoded from JSON
			panic(fmt.Sprintf("tuning: cannot encode a value of the hyperparameter %s: %v", name, err))
		}
		p.Values = append(p.Values, text)
	}
	if d.Low != nil && d.High != nil {
		p.Low, p.High = *d.Low, *d.High
	}
	return p
}

// The learning rate and batch size that training derives for a log of medium size; see train.BatchAndRate.
const (
	typicalRate  = "0.01"
	typicalBatch = "32"
)

// ownSettings returns the job's own value of each hyperparameter, by path.
func ownSettings(s wire.TuneSettings) map[string]tune.Setting {
	own := map[string]tune.Setting{}
	for path, value := range jobfile.TunableValues(s.Train.Model, s.Train.Train) {
		own[path] = tune.Setting{Value: value}
	}
	if s.Train.Train.LR == 0 {
		own["train.lr"] = tune.Setting{Value: json.RawMessage(typicalRate), Automatic: true}
	}
	if s.Train.Train.Batch == 0 {
		own["train.batch"] = tune.Setting{Value: json.RawMessage(typicalBatch), Automatic: true}
	}
	return own
}

// RungResult returns the result of a trial stage. ok is false if the stage has not ended. A stage that did not succeed
// counts as failed, so that the search avoids its hyperparameters.
func RungResult(trial *wire.Stage) (r tune.Result, ok bool) {
	if !trial.Status.Final() {
		return r, false
	}
	var set wire.TrialSettings
	err := json.Unmarshal(trial.Settings, &set)
	if err != nil || trial.Status != wire.Done {
		return tune.Result{Number: set.Number, Rung: set.Rung, Failed: true}, true
	}
	var result wire.Trial
	err = json.Unmarshal(trial.Result, &result)
	return tune.Result{Number: set.Number, Rung: set.Rung, Value: result.Value, Failed: err != nil}, true
}
