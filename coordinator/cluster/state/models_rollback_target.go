package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// VersionBeforeServing returns the target of a plain rollback of a deployment that has no standby version, or 0.
func (v *View) VersionBeforeServing(d *wire.Deployment) int {
	isSkipped := func(version int) bool { return v.isSkippedByRollback(d.Model, version) }
	return versionBefore(v.History(nil, d.Model), d.Base(), isSkipped)
}

// isSkippedByRollback reports whether a rollback that names no version skips a version.
func (v *View) isSkippedByRollback(model string, version int) bool {
	m, ok := v.Model(nil, model)
	return v.IsRetired(model, version) || (ok && m.IsRolledBack(version) && v.Level() >= featurelevel.SafeRollbacks)
}

const onlyErasedVersions = "its earlier versions were trained on erased students"

// DescribeSkippedVersions says why a rollback that names no version skips a model's earlier production versions. It returns "" if
// it skips none.
func (v *View) DescribeSkippedVersions(model string) string {
	past := wire.Replay(v.History(nil, model)).Past
	hasRetired := slices.ContainsFunc(past, func(n int) bool { return v.IsRetired(model, n) })
	hasRolledBack := slices.ContainsFunc(past, func(n int) bool { return v.isSkippedByRollback(model, n) && !v.IsRetired(model, n) })
	switch {
	case hasRolledBack && hasRetired:
		return onlyErasedVersions + ", or were rolled back"
	case hasRolledBack:
		return `its earlier versions were rolled back; to return to such a version, run "cohort model rollback ` + model + `@VERSION"`
	case hasRetired:
		return onlyErasedVersions
	}
	return ""
}

// refreshSafeRollbackTarget keeps the stored targets of a model's plain rollbacks from naming a rolled-back version.
func (t *tx) refreshSafeRollbackTarget(model string) {
	if t.level() < featurelevel.SafeRollbacks {
		return
	}
	m := t.model(model)
	if d := t.deployment(model); d != nil && m.IsRolledBack(d.Previous) {
		t.setDeployment(*d, func(d *wire.Deployment) { d.Previous = 0 })
	}
	stages := t.replayHistory(model)
	stages.Past = slices.DeleteFunc(stages.Past, func(n int) bool { return n == m.Production || t.view().isSkippedByRollback(model, n) })
	if previous := stages.Production(); previous != m.Previous {
		t.putModel(*m, func(m *wire.Model) { m.Previous = previous })
	}
}

// RegistryRollbackTarget returns the target of a registry rollback that names no version, or 0. While students still wait for an
// earlier rollback, it returns that rollback's target, so that two users who see the same bad version go back only once.
func (v *View) RegistryRollbackTarget(m *wire.Model) int {
	d, isDeployed := v.Deployment(nil, m.Name)
	switch {
	case isDeployed && d.Next != 0 && d.Returning != "":
		return d.Next
	case isDeployed && m.IsRolledBack(d.Base()) && d.Base() != m.Production && endsWithRollback(v.History(nil, m.Name)):
		return m.Production
	}
	return m.Previous
}

// endsWithRollback reports whether the latest change of the production version was a rollback.
func endsWithRollback(history []wire.ModelChange) bool {
	for k, c := range slices.Backward(history) {
		if c.To == wire.Production && !c.External {
			return isRollback(c, wire.Replay(history[:k]).Past)
		}
	}
	return false
}

// RollsBack reports whether a registry rollback to target would roll back the given version.
func (v *View) RollsBack(model string, target, version int) bool {
	past := wire.Replay(v.History(nil, model)).Past
	change := wire.ModelChange{What: wire.ChangeRolledBack, Version: target}
	return slices.Contains(past, target) && slices.Contains(rolledBackBy(change, past), version)
}

// versionBefore returns the version that was in production before the serving version, or 0 if there is none. If
// "cohort model rollback" has already chosen a version, it returns that version. It never returns a skipped version.
func versionBefore(history []wire.ModelChange, serving int, isSkipped func(version int) bool) int {
	for _, c := range slices.Backward(history) {
		if c.To != wire.Production || c.External {
			continue
		}
		if c.What == wire.ChangeRolledBack && c.Version != serving && !isSkipped(c.Version) {
			return c.Version
		}
		break
	}
	stages := wire.Replay(history)
	for k, version := range slices.Backward(stages.Past) {
		if version == serving {
			stages.Past = stages.Past[:k]
			break
		}
	}
	stages.Past = slices.DeleteFunc(stages.Past, func(version int) bool { return version == serving || isSkipped(version) })
	return stages.Production()
}
