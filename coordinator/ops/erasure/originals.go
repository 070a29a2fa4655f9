package erasure

import (
	"context"
	"encoding/json"
	"errors"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// searchOriginals searches the datasets that a model's manifest keeps, if an earlier erasure has replaced them. A signed manifest
// cannot be rewritten. The originals' remaining parts are usually shared with their successors, but not if that erasure has changed
// names or columns.
func (f *finder) searchOriginals(ctx context.Context, manifest string) error {
	if f.eraser.Clean[manifest] {
		return nil
	}
	text, err := lake.Read(ctx, f.blobs, manifest)
	if err != nil {
		return ignoreGone(err)
	}
	var m wire.ModelManifest
	_ = json.Unmarshal(text, &m) // a deleted command's output may have the name of a manifest
	if _, isCurrent := f.view.Dataset(nil, m.Dataset); isCurrent || !lake.ValidHash(m.Dataset) {
		f.eraser.Clean[manifest] = true
		return nil
	}
	datasets := []string{m.Dataset}
	if lake.ValidHash(m.Extraction) {
		x, err := lake.ReadExtraction(ctx, f.blobs, m.Extraction)
		if err == nil {
			datasets = append(datasets, x.Dataset, x.Written)
		} else if !isGone(err) {
			return err
		}
	}
	for _, id := range datasets {
		if lake.ValidHash(id) {
			err = errors.Join(err, ignoreGone(f.eraser.SearchParts(ctx, id)))
		}
	}
	return err
}

func ignoreGone(err error) error {
	if isGone(err) {
		return nil
	}
	return err
}
