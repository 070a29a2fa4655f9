package stage

import (
	"context"
	"errors"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
)

// readReference returns the profile of the last accepted dataset, or nil if there is no profile.
func (v *validator) readReference(ctx context.Context) (*quality.Profile, error) {
	hash := v.in["reference"]
	if hash == "" || hash == wire.ErasedFile {
		return nil, nil
	}
	data, err := lake.Read(ctx, v.env.Blobs, hash)
	if err != nil {
		return nil, err
	}
	return quality.DecodeProfile(data)
}

// readBaseline summarizes the last accepted dataset. It returns nil if there is no such dataset, or if its files are
// gone for good, because the pipeline could otherwise never pass again.
func (v *validator) readBaseline(ctx context.Context) (*quality.Baseline, error) {
	hash := v.in["accepted"]
	if hash == "" || hash == wire.ErasedFile {
		return nil, nil
	}
	b, err := v.buildBaseline(ctx, hash)
	if errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrWrittenOff) {
		return nil, nil
	}
	return b, err
}

func (v *validator) buildBaseline(ctx context.Context, dataset string) (*quality.Baseline, error) {
	m, err := lake.ReadManifest(ctx, v.env.Blobs, dataset)
	if err != nil {
		return nil, err
	}
	v.env.Progress(wire.Progress{Message: "reading the last accepted dataset"})
	b := quality.NewBaseline(v.runTime(), m.Events)
	err = lake.ReadEvents(ctx, v.env.Blobs, dataset, func(e dataplane.Event) error {
		b.Add(e)
		return nil
	})
	return b, err
}
