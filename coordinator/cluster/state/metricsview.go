package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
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
		metrics := v.stageMetrics(w, s)
		earlierRung := -1 // index in m.Stages
		if s.Kind == stagekind.Trial {
			earlierRung = slices.IndexFunc(m.Stages, func(other wire.StageMetrics) bool {
				return other.Trial != nil && *other.Trial == *metrics.Trial
			})
		}
		if earlierRung < 0 {
			m.Stages = append(m.Stages, metrics)
			continue
		}
		if len(metrics.Epochs) == 0 { // the rung has no epochs yet
			metrics.Epochs = m.Stages[earlierRung].Epochs
			metrics.Best = m.Stages[earlierRung].Best
		}
		m.Stages[earlierRung] = metrics
	}
	return m
}

// stageMetrics returns the metrics of a stage of kind train or trial.
func (v *View) stageMetrics(w *Watch, s *wire.Stage) wire.StageMetrics {
	m := wire.StageMetrics{
		Stage: s.Name, Kind: string(s.Kind), Of: s.Of, Status: s.Status, Reused: s.Reused, Epochs: v.Epochs(w, s),
	}
	var settings wire.TrialSettings // also decodes a train stage, because TrialSettings embeds the training settings
	if json.Unmarshal(s.Settings, &settings) == nil {
		train := v.tunedTraining(w, s, settings.TrainSettings)
		m.Fold = settings.Split.Fold
		m.Planned = train.MaxEpochs()
		m.Length = train.Length
		if train.ChoosesLength() {
			m.Length = jobfile.LengthAuto
		}
	}
	if s.Kind == stagekind.Trial {
		m.Trial = &settings.Number
		m.Planned = settings.Epochs
	}
	if best := wire.BestEpoch(m.Epochs); best != nil {
		m.Best = best.Epoch
	}
	return m
}

// tunedTraining returns a stage's training settings with the values of the winning trial, once the stage's search has ended.
func (v *View) tunedTraining(w *Watch, s *wire.Stage, settings wire.TrainSettings) jobfile.TrainSpec {
	name, _, isTuned := strings.Cut(s.Inputs["best"], "/")
	if !isTuned {
		return settings.Train
	}
	study, ok := v.Stage(w, s.Job, name)
	if !ok {
		return settings.Train
	}
	if result := wire.DecodeResult(study.Result).Tune; result != nil {
		if tuned, err := settings.Overlay(result.Best); err == nil {
			return tuned.Train
		}
	}
	return settings.Train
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
