package erasure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// findLearned finds the versions of models that have learned from forgotten students, with what remains of
// their data, and those that need their weights no longer.
func (f *finder) findLearned(ctx context.Context) error {
	for _, v := range f.view.AllVersions() {
		if j, ok := f.view.Job(nil, v.Job); !v.HasWeights() || ok && isReading(j) {
			continue // a job that has not ended may yet promote it
		}
		l := wire.LearnedVersion{Model: v.Model, Version: v.Version, DropWeights: f.view.VersionInUse(v) == ""}
		var err error
		if v.Remaining != nil {
			l.Students, err = f.lookAgain(ctx, v.Remaining)
		} else {
			l.Remaining, l.Students, err = f.remainingData(ctx, v)
		}
		if err != nil {
			return fmt.Errorf("read the data of model %s@%d: %w", v.Model, v.Version, err)
		}
		if v.Remaining == nil && l.Remaining == nil || v.Remaining != nil && len(l.Students) == 0 && !l.DropWeights {
			continue
		}
		f.found.Learned = append(f.found.Learned, l)
		if l.DropWeights && !f.isServing(v.Weights) {
			f.successors[v.Weights], f.replaceable[v.Weights] = "", true
		}
	}
	return nil
}

// lookAgain looks for further students in the data that remain of a version. It returns the ids of their records.
func (f *finder) lookAgain(ctx context.Context, r *wire.RemainingData) (students []string, err error) {
	if !lake.ValidHash(r.Dataset) { // nobody remains
		return nil, nil
	}
	for c, hash := range map[stagekind.Content]string{
		stagekind.ContentDataset: r.Dataset, stagekind.ContentExtraction: r.Extraction, stagekind.ContentFolds: r.Folds,
	} {
		f.replaceable[hash] = true
		if _, err := f.look(ctx, c, hash); err != nil {
			return nil, err
		}
	}
	if f.successors[r.Dataset] == r.Dataset {
		return nil, nil
	}
	return f.studentsIn(ctx, r.Dataset)
}

// remainingData returns the data of a version without forgotten students, and the ids of their records; nil if it has
// learned from none of them.
func (f *finder) remainingData(ctx context.Context, v *wire.ModelVersion) (r *wire.RemainingData, students []string, err error) {
	text, err := lake.Read(ctx, f.blobs, v.Manifest)
	if errors.Is(err, lake.ErrWrittenOff) {
		return f.remainingWithoutManifest(ctx, v)
	}
	if err != nil {
		return nil, nil, err
	}
	var m wire.ModelManifest
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, nil, fmt.Errorf("manifest %s: %w", v.Manifest, err)
	}
	r = &wire.RemainingData{Since: f.now.UnixMilli()}
	if r.Dataset, err = f.look(ctx, stagekind.ContentDataset, m.Dataset); err != nil || r.Dataset == m.Dataset {
		return nil, nil, err
	}
	r.Dataset = cmp.Or(r.Dataset, wire.ErasedFile) // nobody remains
	if students, err = f.studentsIn(ctx, m.Dataset); err != nil {
		return nil, nil, err
	}
	if r.Extraction, err = f.look(ctx, stagekind.ContentExtraction, f.view.ExtractionOf(v, m.Extraction)); err != nil {
		return nil, nil, err
	}
	if f.view.IsWrittenOff(r.Extraction) {
		r.Extraction = "" // retraining can do without it
	}
	r.Folds, err = f.look(ctx, stagekind.ContentFolds, m.Folds)
	return r, students, err
}
