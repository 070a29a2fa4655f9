package state

import (
	"maps"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// restoreInputs sets the resolved inputs of a loaded stage that has none, although it waits for no other stage.
//
// Usually the stage's inputs resolved to an empty map, which a snapshot omits. They must not be resolved again, because an
// optional input may exist by now. But a required input always resolves to a value, so its absence shows that the
// snapshot is from a release that did not store resolved inputs.
func (t *tx) restoreInputs(s *wire.Stage) {
	// If a stage of a scheduled run is rejected, the run's other stages are stopped before they become ready.
	wasNeverReady := s.Status == wire.Stopped && t.level() > featurelevel.Initial
	if !hasRequiredInput(s) {
		s.Resolved = map[string]string{} // cacheResult copies the map, and nil would be stored differently
	} else if !wasNeverReady {
		t.resolveInputs(s)
	}
}

// hasRequiredInput reports whether a stage has an input that resolving never omits. The other inputs are optional: they
// come from the latest result of a series, or from a model's version in production.
func hasRequiredInput(s *wire.Stage) bool {
	for _, value := range s.Inputs {
		if !isMarked(value) && !strings.HasPrefix(value, wire.ModelInput) {
			return true
		}
	}
	return false
}

// baseInput is the name of the input through which a stage continues the previous run's output.
const baseInput = "base"

// reconcileInputs makes all replicas agree on resolved inputs when the cluster reaches featurelevel.ExactSnapshots.
//
// Earlier releases resolve the inputs of a stage again when they load a snapshot, if the stage has no resolved input. This
// affects only stages that extract from a source, whose sole input is baseInput: every other stage with an optional input
// also has a required input. A replica cannot tell whether its own value is the original, so every replica discards it.
//
// No blob is lost, because an extraction's manifest also refers to its base. No cache key changes, because the base is not
// part of the key.
func (t *tx) reconcileInputs() {
	for _, latest := range t.view().LatestResults() {
		t.reconcileLatestResult(*latest)
	}
	for _, j := range t.view().Jobs(nil, 0) {
		for _, s := range t.stages(j.ID) {
			if s.Inputs[baseInput] != "" && !hasRequiredInput(s) {
				t.reconcileStage(*s)
			}
		}
		if j.Status.Final() {
			t.packJob(j.ID) // at once, because all jobs together may not fit in memory when unpacked
		}
	}
}

// reconcileLatestResult removes the base from the inputs that a latest result has copied from its stage. The next run
// builds on the result's outputs, and never reads that input.
func (t *tx) reconcileLatestResult(latest wire.LatestResult) {
	inputs := map[string]string{} // never nil, which only some replicas have
	maps.Copy(inputs, latest.Inputs)
	delete(inputs, baseInput)
	latest.Inputs = inputs
	t.put(tableLatestResults, &latest)
}

// reconcileStage discards a stage's resolved inputs. A stage that may still run gets the latest result of its series as its
// base, because the source may no longer have the earlier events.
func (t *tx) reconcileStage(s wire.Stage) {
	s.Resolved = nil
	if s.Waits == 0 && !s.Status.Final() {
		t.resolveInputs(&s)
	}
	t.put(tableStages, &s)
}
