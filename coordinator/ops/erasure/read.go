package erasure

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

var hashInText = regexp.MustCompile(`[0-9a-f]{64}`)

// readByOpenJobs returns the blobs that unfinished jobs use and that contain or reference data of erased students. It
// adds those jobs to f.found.Waiting.
func (f *finder) readByOpenJobs(ctx context.Context, jobs []*wire.Job) (read map[string]bool, err error) {
	read = map[string]bool{}
	holding := map[string]bool{}
	for _, hash := range f.eraser.Holding() {
		holding[hash] = true
	}
	for _, j := range jobs {
		if !isReading(j) {
			continue
		}
		waits := false
		for _, s := range f.view.Stages(nil, j.ID) {
			for _, all := range []map[string]string{inputsOf(s), s.Outputs} {
				for _, hash := range all {
					if !f.isTainted(hash) && !holding[hash] {
						continue
					}
					waits = true
					if err := f.addFiles(ctx, hash, holding, read); err != nil {
						return nil, err
					}
				}
			}
		}
		if waits {
			f.found.Waiting = append(f.found.Waiting, j.ID)
		}
	}
	return read, nil
}

// addFiles adds a blob's hash to the map named read. If the blob is a manifest, addFiles also adds the blobs that it
// lists, recursively, if they contain or reference data of erased students.
func (f *finder) addFiles(ctx context.Context, hash string, holding, read map[string]bool) error {
	if read[hash] || !lake.ValidHash(hash) {
		return nil
	}
	read[hash] = true
	if _, isUploaded := f.uploads[hash]; isUploaded || holding[hash] {
		return nil
	}
	text, err := lake.Read(ctx, f.blobs, hash)
	if errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrWrittenOff) {
		return nil
	}
	if err != nil || len(text) == 0 || text[0] != '{' {
		return err
	}
	for _, named := range slices.Compact(hashInText.FindAllString(string(text), -1)) {
		if holding[named] || f.isTainted(named) {
			if err := f.addFiles(ctx, named, holding, read); err != nil {
				return err
			}
		}
	}
	return nil
}
