package modelref

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// ReadBlob reads an entire blob. If the read is cut short or the content does not match the hash, the error says that
// the blob was altered or truncated.
func ReadBlob(ctx context.Context, api *client.Client, what, hash string) ([]byte, error) {
	b, err := api.Blobs().Get(ctx, hash)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, hash, err)
	}
	defer b.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(b)
	if err != nil && ctx.Err() == nil {
		return nil, fmt.Errorf("%s %s was altered or truncated: %w", what, hash, err)
	}
	return text, err
}

// CheckWeights returns an error if a version is external or its weights were deleted.
func CheckWeights(v *wire.ModelVersion) error {
	if v.External != nil {
		return v.RefuseExternal()
	}
	if v.HasWeights() {
		return nil
	}
	return &exitcode.Error{Code: exitcode.Conflict, Text: fmt.Sprintf("%s is forgotten: %s", RefOf(v), DescribeForgotten(v))}
}

// DescribeForgotten describes the state of a version that was trained on erased students. It returns "" for other
// versions.
func DescribeForgotten(v *wire.ModelVersion) string {
	since := ""
	if v.Remaining != nil {
		since = " since " + time.UnixMilli(v.Remaining.Since).UTC().Format(time.RFC3339)
	}
	switch {
	case !v.HasWeights():
		return "it was trained on students who have been erased" + since + ", and its weights were deleted"
	case v.Remaining == nil:
		return ""
	case v.Remaining.Job == "" && v.Remaining.HasDeadline():
		return "it was trained on students who have been erased" + since + "; its weights will be deleted by " +
			humanize.FormatDeadline(v.Remaining.Deadline)
	case v.Remaining.Job == "":
		return "it was trained on students who have been erased" + since + "; the model will be retrained without them"
	}
	return "it was trained on students who have been erased" + since + "; job " + v.Remaining.Job + " is retraining the model without them"
}

// ManifestOf reads a version's manifest.
func ManifestOf(ctx context.Context, api *client.Client, v *wire.ModelVersion) (m wire.ModelManifest, err error) {
	text, err := ReadBlob(ctx, api, "manifest", v.Manifest)
	if err != nil {
		return m, cmp.Or(CheckWeights(v), err) // prefer the error about deleted weights, because the manifest is deleted with them
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("manifest %s: %w", v.Manifest, err)
	}
	return m, nil
}
