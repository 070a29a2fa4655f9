package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// VersionBeforeServing returns the target of a plain rollback of a deployment that has no standby version, or 0.
func (v *View) VersionBeforeServing(d *wire.Deployment) int {
	isRetired := func(version int) bool { return v.IsRetired(d.Model, version) }
	return versionBefore(v.History(nil, d.Model), d.Base(), isRetired)
}

// versionBefore returns the version that was in production before the serving version, or 0 if there is none. If
// "cohort model rollback" has already chosen a version, it returns that version. It skips retired versions.
func versionBefore(history []wire.ModelChange, serving int, isRetired func(version int) bool) int {
	for _, c := range slices.Backward(history) {
		if c.To != wire.Production || c.External {
			continue
		}
		if c.What == wire.ChangeRolledBack && c.Version != serving {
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
	stages.Past = slices.DeleteFunc(stages.Past, func(version int) bool { return version == serving || isRetired(version) })
	return stages.Production()
}
