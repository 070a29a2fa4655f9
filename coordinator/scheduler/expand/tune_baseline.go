package expand

import (
	"encoding/json"
	"maps"
	"strconv"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt/tune"
)

// trialParams returns the settings in which a trial differs from its job. Searching the learning rate or the batch size
// gives a job jobfile.BatchScalingAuto. A trial that leaves both automatic gets the scaling of a job without a search instead,
// which is more accurate on a large log.
func trialParams(s wire.TuneSettings, a tune.Action) map[string]json.RawMessage {
	t := s.Train.Train
	omitsSearchedKey := len(a.Params) < len(s.Tune.Space)
	if !omitsSearchedKey || t.LR != 0 || t.Batch != 0 || t.BatchScaling != jobfile.BatchScalingAuto {
		return a.Params
	}
	params := maps.Clone(a.Params)
	params[jobfile.BatchScalingPath] = json.RawMessage(strconv.Quote(jobfile.BatchScalingLarge))
	return params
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
