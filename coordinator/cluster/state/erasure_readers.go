package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// checkReaders rejects an erasure that may remove the input of a job, because the job began to use the students' data after
// the leader's search. The next search sees the job, and keeps its files until it ends.
func (t *tx) checkReaders(c wire.Erase) *wire.Error {
	if len(c.Removed) == 0 || t.level() < featurelevel.SafeRetraining {
		return nil
	}
	usesReplacedFile := func(s *wire.Stage) bool { return mayReferTo(s, c.Replaced) }
	for _, j := range t.view().OpenJobs() {
		isUnknown := j.Kind != kindServe && !slices.Contains(c.Readers, j.ID)
		if isUnknown && slices.ContainsFunc(t.stages(j.ID), usesReplacedFile) {
			return refuseWith(wire.CodeConflict, "job %s began to use the students' data during the search", j.ID)
		}
	}
	return nil
}
