package stage

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

// errNothingNew means that the source has no new rows, but the coordinator has no cached result for the stage's settings.
var errNothingNew = errors.New("the source has nothing new")

// fallBackToStored returns a stored extraction as the result, if that resolves the error of a read. Otherwise it returns cause.
func (x *extractor) fallBackToStored(ctx context.Context, cause error) (wire.TaskResult, error) {
	var hash string
	var warnings []string
	fault, isFault := errors.AsType[*dataplane.InputError](cause)
	switch {
	case errors.Is(cause, errNothingNew):
		hash = x.in["base"]
	case isFault && fault.Expired && x.in["recorded"] != "" && x.a.Level >= featurelevel.KeptAnswers:
		hash = x.in["recorded"]
		warnings = []string{fmt.Sprintf("the source no longer has all of the training data, so the stored dataset is used instead (%v)", fault)}
	default:
		return wire.TaskResult{}, cause
	}
	e, err := x.inherit(ctx, hash)
	if err != nil {
		return wire.TaskResult{}, err
	}
	return storedResult(ctx, x.env.Blobs, map[string]string{"extraction": hash, "dataset": e.Dataset}, warnings...)
}

// storedResult returns the result of a stage whose outputs already exist.
func storedResult(ctx context.Context, b lake.Blobs, outputs map[string]string, warnings ...string) (r wire.TaskResult, err error) {
	m, err := lake.ReadManifest(ctx, b, outputs["dataset"])
	if err != nil {
		return r, err
	}
	e := &lake.Extraction{Rows: m.Events} // an import has no extraction
	if hash := outputs["extraction"]; hash != "" {
		if e, err = lake.ReadExtraction(ctx, b, hash); err != nil {
			return r, err
		}
	}
	r.Outputs = outputs
	r.Result, err = encodeResult("dataset", extractResult{
		importResult: importResult{
			ID: outputs["dataset"], Events: m.Events, Students: m.Students, Skills: len(m.Skills), Rows: e.Rows,
			LeftOut: append(omittedFiles(e.Skipped), omittedRows(e.Dropped, e.Rejected, nil)...), Warnings: warnings,
		},
		Rejected: e.Rejected, Gap: e.Gap, Stored: true,
	})
	return r, err
}
