package erasure

import (
	"context"
	"errors"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// searchedDatasets returns the datasets in which a request looks for students. They include the stored records of extractions (see
// lake.Extraction.Written), which alone have hidden answers, and a student whose answers have all moved or are withdrawn.
func searchedDatasets(ctx context.Context, blobs *searchedBlobs) ([]*wire.Dataset, error) {
	datasets := blobs.view.Datasets(nil)
	for _, hash := range listExtractions(blobs.view) {
		revisions, err := revisionsOf(ctx, blobs, hash)
		_, isLost := errors.AsType[*lostError](err) // a lost file delays an erasure, but does not prevent its request
		if err != nil && !isLost && !isGone(err) {
			return nil, err
		}
		datasets = append(datasets, revisions...)
	}
	return datasets, nil
}

// listExtractions returns the hashes of the extractions that stages, cached results and feeds refer to.
func listExtractions(v *state.View) (hashes []string) {
	for _, ref := range v.References() {
		if ref.Standalone && ref.Content == stagekind.ContentExtraction {
			hashes = append(hashes, ref.Hash)
		}
	}
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			if s.Kind == stagekind.Extract {
				hashes = append(hashes, s.Outputs["extraction"], s.Resolved["base"])
			}
		}
	}
	hashes = slices.DeleteFunc(hashes, func(hash string) bool { return !lake.ValidHash(hash) })
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

// revisionsOf describes an extraction's stored records as a dataset. It returns nothing if the extraction's dataset has the same answers.
func revisionsOf(ctx context.Context, blobs *searchedBlobs, hash string) ([]*wire.Dataset, error) {
	x, err := lake.ReadExtraction(ctx, blobs, hash)
	if err != nil || !x.HasOmitted() {
		return nil, err
	}
	m, err := lake.ReadManifest(ctx, blobs, x.Written)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(m.Parts, func(p lake.Part) bool { return blobs.view.IsErased(p.Hash) }) {
		return nil, nil // its successor has the remaining students
	}
	name := "stored answers"
	if d, ok := blobs.view.Dataset(nil, x.Dataset); ok {
		name += " of " + d.Name
	}
	return []*wire.Dataset{{ID: x.Written, Name: name, Mask: m.Mask}}, nil
}
