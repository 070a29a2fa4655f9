package erasure

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// removableFiles returns the data files with erased students that no unfinished job can write again.
//
// Files are content-addressed, so a stage that still has a student's data may output a file that an older dataset also
// has. The state learns this only from the stage's result. Removing the file earlier would corrupt the output, and every
// later run that builds on it. No stage writes segments of the attempt log, so their removal is never postponed.
func (f *finder) removableFiles(jobs []*wire.Job) []string {
	files := slices.Concat(f.eraser.Holding(), f.search.postponed)
	files = slices.DeleteFunc(files, f.view.IsErased)
	files = slices.DeleteFunc(files, f.features.isLeftToCleanup)
	slices.Sort(files)
	files = slices.Compact(files)

	writers := slices.DeleteFunc(slices.Clone(jobs), func(j *wire.Job) bool { return !f.mayWriteErasedData(j) })
	if len(files) == 0 || len(writers) == 0 {
		return files
	}
	f.search.postponed = slices.DeleteFunc(files, func(hash string) bool { return slices.Contains(f.segments, hash) })
	for _, j := range writers {
		if !slices.Contains(f.found.Waiting, j.ID) {
			f.found.Waiting = append(f.found.Waiting, j.ID)
		}
	}
	return f.segments
}

// mayWriteErasedData reports whether a job may still output data files with erased students. Either the job uses such
// files, or a running stage may have read its source before the erasure. It must be called after readByOpenJobs.
//
// A running evaluation counts too. It reads production's dataset, which is not among its inputs.
func (f *finder) mayWriteErasedData(j *wire.Job) bool {
	if !isReading(j) {
		return false
	}
	usesData := slices.Contains(f.found.Waiting, j.ID)
	beganEarlier := slices.ContainsFunc(f.view.ErasureSummary(nil).Unfinished, func(s *wire.ForgottenStudent) bool {
		return j.Submitted <= s.Requested
	})
	return slices.ContainsFunc(f.view.Stages(nil, j.ID), func(s *wire.Stage) bool {
		hasData := usesData || (beganEarlier && s.Status == wire.Running)
		isComparing := s.Kind == stagekind.Evaluate && s.Status == wire.Running
		return hasData && !s.Status.Final() && (writesDataFiles(s.Kind) || isComparing)
	})
}

// writesDataFiles reports whether a kind of stage outputs files that a pass searches for students.
func writesDataFiles(kind stagekind.Kind) bool {
	searched := []stagekind.Content{stagekind.ContentDataset, stagekind.ContentFolds, stagekind.ContentShards, stagekind.ContentFeatures}
	for _, c := range stagekind.Of(kind).Outputs {
		if slices.Contains(searched, c) {
			return true
		}
	}
	return false
}
