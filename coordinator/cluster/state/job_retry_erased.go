package state

import (
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// addRetryRoots extends the roots of a retry (see stagesToRetry) with the stages that must rebuild its inputs, because an
// erasure has deleted them or the run has skipped its training. It returns an error if the retry needs a deleted file that no
// stage produces, such as an upload, or a deleted version.
func (t *tx) addRetryRoots(job string, roots map[string]bool) *wire.Error {
	if t.level() < featurelevel.ImmutableVersions {
		return nil
	}
	// A producer may have erased inputs itself, so repeat until no root is added.
	for known := 0; known < len(roots); {
		known = len(roots)
		t.addSkippedTraining(job, roots)
		rerun, _ := t.stagesToRetry(job, roots)
		for _, s := range rerun {
			if err := t.addErasedProducersOf(s, roots); err != nil {
				return err
			}
		}
	}
	return t.checkRetriedPromotions(job, roots)
}

// addErasedProducersOf adds the producers of a stage's erased inputs to roots.
func (t *tx) addErasedProducersOf(s *wire.Stage, roots map[string]bool) *wire.Error {
	for _, name := range slices.Sorted(maps.Keys(s.Inputs)) {
		if s.Inputs[name] == wire.ErasedFile {
			return refuseWith(wire.CodeConflict, "stage %s of job %s cannot run again, because an erasure deleted its input %q: "+
				"submit the job again with data that omits the erased students", s.Name, s.Job, name)
		}
		producerName, output, isOutput := strings.Cut(s.Inputs[name], "/")
		producer := t.stage(s.Job, producerName)
		if !isOutput || producer == nil || !isOutdatedByErasure(producer, output) {
			continue
		}
		if t.isFanPart(producer) {
			producerName = producer.Of
		}
		roots[producerName] = true
	}
	return nil
}

// isOutdatedByErasure reports whether an erasure has made a stage's output unusable. Shards survive an erasure if the student
// had too few answers to be in them, but they still name the dataset that was replaced.
func isOutdatedByErasure(s *wire.Stage, output string) bool {
	if s.Outputs[output] == wire.ErasedFile {
		return true
	}
	return s.Kind == stagekind.Shard && s.Key != "" && s.Key != resultKey(s, s.Resolved)
}
