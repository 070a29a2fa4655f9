package retention

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

// findOutdated returns the weights, shards and features of the versions that were trained on erased students. An erasure removes
// these files from the records, but it cannot rewrite signed manifests and reports. If those kept the files, the weights would
// never be deleted, and later erasures would not find their students in the shards.
func (m *marker) findOutdated(ctx context.Context, v *state.View) (map[string]bool, error) {
	outdated := map[string]bool{}
	if v.Level() < featurelevel.RoutineErasure { // older coordinators would report the files as lost
		return outdated, nil
	}
	for _, version := range v.AllVersions() {
		if version.Remaining == nil || !m.known(version.Manifest) {
			continue
		}
		text, err := readText(ctx, m.blobs, version.Manifest)
		if err != nil && !errors.Is(err, lake.ErrNotFound) {
			return nil, fmt.Errorf("read the manifest of %s@%d: %w", version.Model, version.Version, err)
		}
		var manifest wire.ModelManifest
		_ = json.Unmarshal(text, &manifest) // a lost manifest names no files
		outdated[manifest.Weights] = true
		outdated[manifest.Shards] = true
		outdated[manifest.Features] = true
	}
	return outdated, nil
}
