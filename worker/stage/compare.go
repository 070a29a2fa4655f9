package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/worker/task"
)

// runCompare compares reproduced data and weights with the manifest of the model. It returns an
// error if they differ.
func runCompare(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	text, err := lake.Read(ctx, env.Blobs, a.Stage.Inputs["manifest"])
	if err != nil {
		return r, fmt.Errorf("read model manifest: %w", err)
	}
	var m wire.ModelManifest
	if err := json.Unmarshal(text, &m); err != nil {
		return r, fmt.Errorf("model manifest %s: %w", a.Stage.Inputs["manifest"], err)
	}
	differs, err := comparisonErrors(ctx, env, &m)
	if err != nil {
		return r, err
	}
	var same wire.ReproducedResult
	same.Dataset = a.Stage.Inputs["dataset"]
	if same.Dataset != "" {
		d, err := lake.FirstDifference(ctx, env.Blobs, m.Dataset, same.Dataset)
		if err != nil {
			return r, fmt.Errorf("compare datasets: %w", err)
		}
		// Prefer the description in the input "difference", because it also gives the location in the source.
		if differenceHash := a.Stage.Inputs["difference"]; d != nil && differenceHash != "" {
			text, err := lake.Read(ctx, env.Blobs, differenceHash)
			if err != nil {
				return r, fmt.Errorf("read the description of the difference: %w", err)
			}
			return r, differs("the events differ from the model's training data: %s", text)
		}
		if d != nil {
			return r, differs("the events differ from the model's training data: %s", d)
		}
	}
	if hash := a.Stage.Inputs["weights"]; hash != "" {
		_, made, err := checkpoint.LoadWeights(ctx, env.Blobs, hash)
		if err != nil {
			return r, err
		}
		same.Weights = made.Hash
		if same.Weights != m.WeightsHash {
			return r, differs("the weights hash to %s, not %s", same.Weights, m.WeightsHash)
		}
	}
	env.Logger.Info("reproduced", "model", m.Model, "dataset", same.Dataset, "weights_sha256", same.Weights)
	r.Outputs = map[string]string{}
	r.Result, err = task.EncodeResult("reproduced", same)
	return r, err
}

// comparisonErrors returns a function that formats a mismatch as a non-retryable error. If the model's events were read
// with rules that have since been corrected, the error says so.
func comparisonErrors(
	ctx context.Context, env task.Env, m *wire.ModelManifest,
) (func(format string, args ...any) error, error) {
	corrected := ""
	if m.Extraction != "" {
		e, err := lake.ReadExtraction(ctx, env.Blobs, m.Extraction)
		if err != nil && !errors.Is(err, lake.ErrNotFound) { // tolerate a missing extraction: an erasure deletes it if a file name in it contains the student's ID
			return nil, fmt.Errorf("cannot read the record of how the model's training data was extracted: %w", err)
		}
		if err == nil && e.Rules < stagekind.VersionAt(stagekind.Extract, featurelevel.FileOrder) {
			corrected = "its log was read by a rule that has since been corrected (the old rule used correctness to tell " +
				"apart rows of one answer, simultaneous answers and repeated records); "
		}
	}
	return func(format string, args ...any) error {
		return &dataplane.InputError{File: "model " + m.Model, Text: corrected + fmt.Sprintf(format, args...)}
	}, nil
}
