package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// MaxNotesBytes is the maximum size of a version's notes, in bytes.
const MaxNotesBytes = 10_000

// ReadManifest returns the manifest of a version. The code of the error is CodeInvalid if the
// blob is not a manifest.
func ReadManifest(ctx context.Context, b lake.Blobs, v *wire.ModelVersion) (m wire.ModelManifest, err error) {
	if v.External != nil {
		return m, v.RefuseExternal()
	}
	text, err := lake.Read(ctx, b, v.Manifest)
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, Invalid("read the manifest of model %s: %v", v.Model, err)
	}
	return m, nil
}

// CheckServable returns an error if replicas cannot serve a version's settings. The last argument is the action to name
// in the error, such as "deployed". The check passes for an external version, which has no settings. It also passes if
// the manifest is not on this node, because the replicas check it again.
func CheckServable(ctx context.Context, b lake.Blobs, v *wire.ModelVersion, wanted string) error {
	if v.External != nil {
		return nil
	}
	m, err := ReadManifest(ctx, b, v)
	if errors.Is(err, lake.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the manifest of version %d: %w", v.Version, err)
	}
	if why := m.Spec.Unserved(); why != "" {
		return Invalid("version %d of model %s cannot be %s: %s", v.Version, v.Model, wanted, why)
	}
	return nil
}
