package stage

import (
	"cmp"
	"context"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// recordedPlans returns the read plans of the earlier extraction that this run reproduces, oldest first. It returns nil
// if this run is not a reproduction. It also sets this run's time to that of the earlier run, so that the data checks
// give the same result.
func (x *extractor) recordedPlans(ctx context.Context) (plans []*lake.Plan, err error) {
	x.made.At = x.a.At
	hash := x.in["recorded"]
	for first := true; hash != ""; first = false {
		e, err := lake.ReadExtraction(ctx, x.env.Blobs, hash)
		if err != nil {
			return nil, err
		}
		if first {
			if err := x.checkMask(ctx, e.Dataset); err != nil {
				return nil, err
			}
			x.made.At = e.At
			x.recordedDataset = e.Dataset
			x.recordedRejects = e.Rejects
			x.read.Again = true
		}
		if e.Retained > 0 {
			return nil, &dataplane.InputError{File: x.name(), Text: "some answers had already expired before the training run", Expired: true}
		}
		hash = e.Base
		if e.Plan == "" {
			continue // extractions of files have no plan: the whole file is read
		}
		p, err := lake.ReadPlan(ctx, x.env.Blobs, e.Plan)
		if err != nil {
			return nil, err
		}
		plans = append(plans, p)
		if p.Rereads {
			break
		}
	}
	slices.Reverse(plans)
	return plans, nil
}

// checkMask returns an error unless a dataset is masked with this job's key. With different keys, students cannot be
// matched.
func (x *extractor) checkMask(ctx context.Context, dataset string) error {
	m, err := lake.ReadManifest(ctx, x.env.Blobs, dataset)
	if err != nil {
		return err
	}
	if m.Mask != x.mask.Fingerprint() {
		return inputf("mask key %s differs from the key that was used when the recorded dataset was extracted",
			cmp.Or(x.s.MaskKey, "(none)"))
	}
	return nil
}
