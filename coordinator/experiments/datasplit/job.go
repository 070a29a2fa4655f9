package datasplit

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/export"
	"cohort/dataplane/lake"
)

// JobData is what a job's stages say about its cleaned answers.
type JobData struct {
	Dataset string // not a hash until the job has its dataset

	split *wire.Split // nil if the job has no split
	folds string
	cut   *lake.Cut
}

// OfJob reads the stages of a job, which must be in their order.
func OfJob(stages []*wire.Stage) (d JobData, err error) {
	for _, s := range stages {
		isMainStage := s.Name == string(s.Kind) || s.Name == string(stagekind.Evaluate) // which is a test if no model is registered
		if !isMainStage {
			continue // a fold, a trial or a user's stage
		}
		if err := d.addStage(s); err != nil {
			return d, fmt.Errorf("read stage %s of job %s: %w", s.Name, s.Job, err)
		}
	}
	return d, nil
}

func (d *JobData) addStage(s *wire.Stage) (err error) {
	switch s.Kind { //nolint:exhaustive // the other stages add nothing
	case stagekind.Import, stagekind.Extract:
		d.Dataset = s.Outputs["dataset"]
		d.folds = s.Outputs["folds"]
	case stagekind.Validate:
		d.Dataset = s.Outputs["dataset"]
	case stagekind.Shard, stagekind.Score:
		if lake.ValidHash(s.Inputs["dataset"]) { // the job file names a stored dataset
			d.Dataset = s.Inputs["dataset"]
		}
	case stagekind.Features, stagekind.Train:
		d.split, err = splitOf(s)
	case stagekind.Test, stagekind.Evaluate:
		d.cut, err = cutOf(s)
	}
	return err
}

func splitOf(s *wire.Stage) (*wire.Split, error) {
	var settings struct {
		Split *wire.Split `json:"split"`
	}
	err := json.Unmarshal(s.Settings, &settings)
	return settings.Split, err
}

// cutOf returns the cut on which a stage tested the model. Finding the cut again would take memory for each answer, and
// would give another cut after an erasure.
func cutOf(s *wire.Stage) (*lake.Cut, error) {
	if len(s.Result) == 0 {
		return nil, nil
	}
	var result struct {
		Cut *lake.Cut `json:"cut"`
	}
	err := json.Unmarshal(s.Result, &result)
	return result.Cut, err
}

// LacksCut reports whether the job splits by time, and has not tested a model.
func (d JobData) LacksCut() bool { return d.split != nil && d.split.ByTime() && d.cut == nil }

// ReadSplit returns the split of the job's exported answers, or nil if the job has none.
func (d JobData) ReadSplit(ctx context.Context, b lake.Blobs) (*export.Split, error) {
	if d.split == nil {
		return nil, nil
	}
	return ForExport(ctx, b, d.folds, *d.split, d.cut)
}
