package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// A retrained version is its predecessor with new weights. A rollback to the predecessor would undo the erasure, and
// retraining it again would undo the rollback. The predecessor is therefore retired; see wire.ModelVersion.IsRetired.

// trackSuccessor updates RemainingData.Successor after a change has put a version into production.
func (t *tx) trackSuccessor(c wire.ModelChange) {
	if c.To != wire.Production || t.level() < featurelevel.SafeRetraining {
		return
	}
	promoted := t.version(c.Model, c.Version)
	t.setSuccessor(promoted, 0)
	if c.What == wire.ChangePromoted && t.isRetrainedFrom(promoted, c.Before) {
		t.setSuccessor(t.version(c.Model, c.Before), c.Version)
	}
}

// isRetrainedFrom reports whether a retraining job has evaluated v as the replacement of another version.
func (t *tx) isRetrainedFrom(v *wire.ModelVersion, predecessor int) bool {
	e, ok := t.view().Evaluation(nil, v.NewestEvaluation())
	if !ok || e.Baseline != predecessor {
		return false
	}
	j := t.job(e.Job)
	return j != nil && j.Name == wire.RetrainingName(v.Model)
}

// setSuccessor sets the successor of a version, if the version exists and was trained on erased students.
func (t *tx) setSuccessor(v *wire.ModelVersion, successor int) {
	if v == nil || v.Remaining == nil {
		return
	}
	remaining := *v.Remaining
	remaining.Successor = successor
	t.putVersion(*v, func(v *wire.ModelVersion) { v.Remaining = &remaining })
}

// checkUsable returns an error if a version may neither serve nor enter production.
func (t *tx) checkUsable(v *wire.ModelVersion) *wire.Error {
	if err := refuseWithoutWeights(v); err != nil {
		return err
	}
	return t.checkNotReplaced(v.Model, v.Version)
}

// checkNotReplaced returns an error if a retrained version has replaced a version. A version that still has traffic
// passes, so that a rollout of its successor can be rolled back.
func (t *tx) checkNotReplaced(model string, version int) *wire.Error {
	v := t.version(model, version)
	if v == nil || v.Remaining == nil || v.Remaining.Successor == 0 {
		return nil
	}
	if d := t.deployment(model); d != nil && d.Share(version) > 0 {
		return nil
	}
	return refuseWith(wire.CodeConflict, "version %d of model %s was trained on erased students, and version %d has replaced it: choose another version",
		version, model, v.Remaining.Successor)
}

// refreshRollbackTargets calls refreshRollbackTarget for each model.
func (t *tx) refreshRollbackTargets() {
	for _, m := range t.view().Models(nil) {
		t.refreshRollbackTarget(m.Name)
	}
}

// refreshRollbackTarget replaces the targets of a model's plain rollbacks if they are retired or rolled back. Without a target, a
// deployment's rollback follows the model's history.
func (t *tx) refreshRollbackTarget(model string) {
	if t.level() < featurelevel.SafeRetraining {
		return
	}
	if d := t.deployment(model); d != nil && t.wouldUndoErasure(t.version(model, d.Previous)) {
		t.setDeployment(*d, func(d *wire.Deployment) { d.Previous = 0 })
	}
	t.refreshSafeRollbackTarget(model)
	m := t.model(model)
	if !t.view().IsRetired(model, m.Previous) {
		return
	}
	stages := t.replayHistory(model)
	stages.Past = slices.DeleteFunc(stages.Past, func(n int) bool { return n == m.Production || t.view().IsRetired(model, n) })
	t.putModel(*m, func(m *wire.Model) { m.Previous = stages.Production() })
}

// wouldUndoErasure reports whether a rollback of the traffic to a version would serve erased students' weights for good. A
// version that the registry has rolled back would not return to production, where it would be retrained. v may be nil.
func (t *tx) wouldUndoErasure(v *wire.ModelVersion) bool {
	if v == nil || v.Remaining == nil {
		return false
	}
	return v.IsRetired() || t.checkWasInProduction(v.Model, v.Version) != nil
}

// IsRetired reports whether a version exists and an erasure has retired it; see wire.ModelVersion.IsRetired.
func (v *View) IsRetired(model string, n int) bool {
	version, ok := v.Version(nil, model, n)
	return ok && version.IsRetired()
}
