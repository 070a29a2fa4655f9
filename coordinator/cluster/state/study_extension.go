package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// See "Extended studies" in DESIGN.md. No job has wire.Job.Extends below featurelevel.ExtendedStudies, so these rules need no
// check of the level.

// StudyData returns the job that read the dataset of a job's study. It returns an error if an extension cannot use that
// dataset, or would have to repeat the study's trials.
func (v *View) StudyData(job string) (*wire.Job, *wire.Error) {
	_, hasStudy := v.StudyOf(nil, job)
	validate, validates := v.Stage(nil, job, validateStage)
	shard, shards := v.Stage(nil, job, shardStage)
	switch {
	case !hasStudy || !validates || !shards:
		return nil, refuseWith(wire.CodeNotFound, "job %s does not exist, or is not a hyperparameter search", job)
	case validate.Status != wire.Done:
		return nil, refuseWith(wire.CodeConflict, "the study of job %s has no validated dataset yet: wait for the job, or retry it", job)
	}

	reader := job
	dataset := validate.Outputs["dataset"]
	if rule := validate.TrainingSkip; rule != nil && rule.Reason != "" && shard.Resolved["dataset"] != dataset {
		reader = rule.Trained.Job // the run waited for more answers, so its trials used an earlier run's shards
		dataset = shard.Resolved["dataset"]
	}
	const refusal = "the study of job %s cannot be extended, because %s: start a new search with \"cohort job run\""
	if !v.hasValidatedData(reader, dataset) {
		return nil, refuseWith(wire.CodeConflict, refusal, job, "its dataset is gone")
	}
	if isOutdatedByErasure(shard, "shards") {
		return nil, refuseWith(wire.CodeConflict, refusal, job, "an erasure has rebuilt its dataset")
	}
	j, _ := v.Job(nil, reader)
	return j, nil
}

// hasValidatedData reports whether a job has validated a dataset, and both the dataset and its extraction still exist.
func (v *View) hasValidatedData(job, dataset string) bool {
	extract, extracts := v.Stage(nil, job, extractStage)
	validate, validates := v.Stage(nil, job, validateStage)
	if !extracts || !validates || validate.Outputs["dataset"] != dataset {
		return false
	}
	_, exists := v.Dataset(nil, dataset)
	isLost := v.IsWrittenOff(dataset) || v.IsWrittenOff(extract.Outputs["extraction"])
	return exists && !isLost && !hasErased(extract.Outputs)
}

// adoptStudyData gives a new extension the results of the stages that read its study's dataset. It does nothing for any other job.
// The leader cannot put the hashes into the command, because an erasure may replace them before the command is applied.
func (t *tx) adoptStudyData(job string, stages []wire.Stage) *wire.Error {
	j := t.job(job)
	if j.Extends == "" || !slices.ContainsFunc(stages, func(s wire.Stage) bool { return readsDataset(&s) }) {
		return nil
	}
	reader, err := t.view().StudyData(j.Extends)
	if err != nil {
		return err
	}
	for _, s := range t.stages(job) {
		if readsDataset(s) {
			t.adoptResult(s, t.stage(reader.ID, s.Name))
		}
	}
	t.setJob(*j, func(j *wire.Job) { j.Reading.Until = reader.Reading.Until })
	return nil
}

// readsDataset reports whether a pipeline's stage is one of the two that make its dataset.
func readsDataset(s *wire.Stage) bool { return s.Name == extractStage || s.Name == validateStage }

// checkKeepsStudyData rejects a retry in which an extension would read or validate its data again.
func checkKeepsStudyData(j *wire.Job, rerun []*wire.Stage) *wire.Error {
	if j.Extends == "" || !slices.ContainsFunc(rerun, readsDataset) {
		return nil
	}
	return refuseWith(wire.CodeConflict, "job %s extends the study of job %s, so it cannot read its data again: "+
		"extend that study again, or retry from a later stage", j.ID, j.Extends)
}
