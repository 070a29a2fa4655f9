package routes

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
)

// getVersionAdvice reports whether a model version should be retrained, and why.
func (a *api) getVersionAdvice(r *http.Request, view *state.View) (wire.VersionAdvice, error) {
	v, err := findVersion(view, nil, r.PathValue("model"), r.PathValue("version"))
	if err != nil {
		return wire.VersionAdvice{}, err
	}
	advice, err := retrainingAdvice(r.Context(), a.Blobs, &v.ModelVersion)
	if err != nil && !errors.Is(err, lake.ErrNotFound) { // a version whose files are lost cannot serve, so it needs no advice
		return wire.VersionAdvice{}, fmt.Errorf("advice for %s: %w", versionRef(&v.ModelVersion), err)
	}
	return advice, nil
}

// retrainingAdvice recommends retraining if a version models forgetting over time without a lower limit on the remaining
// knowledge. Forgetting applies only if the training data had timestamps, which only the weights file records.
func retrainingAdvice(ctx context.Context, b lake.Blobs, v *wire.ModelVersion) (advice wire.VersionAdvice, err error) {
	if v.External != nil || !v.HasWeights() {
		return advice, nil
	}
	manifest, err := service.ReadManifest(ctx, b, v)
	if err != nil || !manifest.Spec.ForgetsWithoutBound() {
		return advice, err
	}
	_, model, err := checkpoint.LoadWeights(ctx, b, v.Weights)
	if err != nil || model.Shape.Clocks == 0 {
		return advice, err
	}
	advice.Retrain = "Retrain this model: after a long pause, it can predict less for a strong student than for a new one. "
	if manifest.Spec.Forgetting == jobfile.ForgettingUnbounded {
		advice.Retrain += "Remove model.forgetting from its job file and run the job again."
	} else {
		advice.Retrain += "Run its job file again; new jobs have a floor on forgetting."
	}
	return advice, nil
}
