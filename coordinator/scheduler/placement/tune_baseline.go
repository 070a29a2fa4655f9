package placement

import (
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt/tune"
)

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

// extendsStudyWithoutBaseline reports whether the run extends a study whose settings lack wire.TuneSettings.Baseline.
// The extended study must propose the same trials, so that their results are reused.
func (r Run) extendsStudyWithoutBaseline() bool {
	if r.Extends == "" || r.State == nil {
		return false
	}
	study, ok := r.State.StudyOf(nil, r.Extends)
	var set wire.TuneSettings
	return ok && json.Unmarshal(study.Settings, &set) == nil && !set.Baseline
}
