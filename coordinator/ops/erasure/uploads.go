package erasure

import (
	"context"
	"maps"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// findUploads marks the uploads of a finished stage whose results show an erased student. This usually spares reading them.
func (f *finder) findUploads(s *wire.Stage) {
	for input, hash := range inputsOf(s) {
		if !isUpload(s, input) || !lake.ValidHash(hash) {
			continue
		}
		isProven := f.resultsShowStudent(s, input)
		if isProven || f.namesStudent(s) {
			f.markUpload(hash, isProven)
		}
	}
}

// resultsShowStudent reports whether a stage has read an erased student from an upload.
func (f *finder) resultsShowStudent(s *wire.Stage, input string) bool {
	hasStudent := func(output string) bool {
		hash := s.Outputs[output]
		return lake.ValidHash(hash) && f.isTainted(hash) && !f.incomplete[hash]
	}
	if input == foldsInput {
		return hasStudent("folds")
	}
	isOnlySource := sourceSettings(s).Source.Kind == ""
	return isOnlySource && (hasStudent("dataset") || wire.LeftOutForgotten(s.Result))
}

// markUpload marks an upload for deletion. Without proof, the same file may be uploaded again.
func (f *finder) markUpload(hash string, isProven bool) {
	f.successors[hash] = ""
	f.uploads[hash] = f.uploads[hash] || isProven
}

// findInUploads searches the uploads that findUploads has not proven to contain an erased student.
func (f *finder) findInUploads(ctx context.Context) error {
	uploads := listUploads(f.view)
	maps.DeleteFunc(uploads, func(hash string, _ *upload) bool { return f.uploads[hash] })
	erasable, err := f.search.findErasableUploads(ctx, f.view, uploads)
	for hash, found := range erasable {
		f.markUpload(hash, found == uploadProven)
		f.replaceable[hash] = f.replaceable[hash] || uploads[hash].replaceable
	}
	return err
}

// hasErasableUploads reports whether a pass would delete an upload, such as a later export with an erased student's rows.
func (s *search) hasErasableUploads(ctx context.Context, v *state.View) bool {
	uploads := listUploads(v)
	maps.DeleteFunc(uploads, func(_ string, u *upload) bool { return !u.replaceable })
	erasable, err := s.findErasableUploads(ctx, v, uploads)
	return err != nil || len(erasable) > 0 // the pass reports the error
}
