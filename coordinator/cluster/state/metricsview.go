package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// JobMetrics returns the per-epoch metrics of a job's training stages. For a trial it includes only the latest rung,
// whose history includes the epochs of the earlier rungs.
func (v *View) JobMetrics(w *Watch, j *wire.Job) wire.JobMetrics {
	m := wire.JobMetrics{Job: j.ID, Name: j.Name, Status: j.Status, Stages: []wire.StageMetrics{}}
	for _, s := range v.Stages(w, j.ID) {
		if s.Kind != stagekind.Train && s.Kind != stagekind.Trial {
			continue
		}
		of := v.stageMetrics(w, s)
		before := -1
		if s.Kind == stagekind.Trial {
			before = slices.IndexFunc(m.Stages, func(o wire.StageMetrics) bool { return o.Trial != nil && *o.Trial == *of.Trial })
		}
		if before < 0 {
			m.Stages = append(m.Stages, of)
			continue
		}
		if len(of.Epochs) == 0 { // the rung has no epochs yet
			of.Epochs = m.Stages[before].Epochs
			of.Best = m.Stages[before].Best
		}
		m.Stages[before] = of
	}
	return m
}

// stageMetrics returns the metrics of a stage of kind train or trial.
func (v *View) stageMetrics(w *Watch, s *wire.Stage) wire.StageMetrics {
	m := wire.StageMetrics{
		Stage: s.Name, Kind: string(s.Kind), Of: s.Of, Status: s.Status, Reused: s.Reused, Epochs: v.Epochs(w, s),
	}
	var set wire.TrialSettings // also decodes a train stage, because TrialSettings embeds the training settings
	if json.Unmarshal(s.Settings, &set) == nil {
		m.Fold = set.Split.Fold
		m.Planned = set.Train.MaxEpochs()
		m.Length = set.Train.Length
	}
	if s.Kind == stagekind.Trial {
		m.Trial = &set.Number
		m.Planned = set.Epochs
	}
	if best := wire.BestEpoch(m.Epochs); best != nil {
		m.Best = best.Epoch
	}
	return m
}

// Epochs returns the epochs of a training stage. If the stage reused a result, it returns the original stage's epochs.
func (v *View) Epochs(w *Watch, s *wire.Stage) []wire.EpochMetrics {
	job := s.Job
	stage := s.Name
	if s.Reused != "" {
		job, stage, _ = strings.Cut(s.Reused, "/")
	}
	if r, ok := getRecord[wire.StageEpochs](v, w, tableEpochs, job, stage); ok {
		return r.Epochs
	}
	return []wire.EpochMetrics{}
}

// StoredEpochs returns the epochs that a job's own training stages stored, ordered by stage name.
func (v *View) StoredEpochs(job string) []*wire.StageEpochs {
	return allRecords[wire.StageEpochs](v, nil, tableEpochs, "id", job)
}
