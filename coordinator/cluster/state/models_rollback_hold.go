package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// A user's rollback to other settings also blocks the withdrawn settings. The schedule's next run would otherwise release them again,
// with other weights.

// fingerprintOf returns the values of a new version's Fingerprint and Scheduled.
func (t *tx) fingerprintOf(version *wire.ModelVersion) (fingerprint string, isScheduled bool) {
	v := t.view()
	facts := v.storedFacts(version.Job)
	if facts == nil || version.Starter {
		return "", false
	}
	if old, ok := v.retrainedVersion(t.job(version.Job), version.Model); ok {
		return old.Fingerprint, old.Scheduled
	}
	return facts.Fingerprint, facts.Scheduled
}

// withdrawsSettings reports whether a rollback replaces a schedule's settings with settings that are known to differ. restored may be nil.
// A block freezes the students' histories if the restored version cannot read the schedule's answers. That is accepted only for a
// re-tagging in the schedule's file, which its owner can undo.
func withdrawsSettings(withdrawn, restored *wire.ModelVersion) bool {
	if !withdrawn.Scheduled || restored == nil || restored.Fingerprint == "" || restored.Fingerprint == withdrawn.Fingerprint {
		return false
	}
	fed := wire.FedDataset{Course: withdrawn.Course, IDColumns: withdrawn.IDColumns}
	return fed.Fits(restored) || (restored.Scheduled && withdrawn.Retags != "")
}

// liftHolds lets pipelines release the settings of a version again. The rolled-back versions stay blocked.
func (t *tx) liftHolds(version *wire.ModelVersion) {
	m := t.model(version.Model)
	if _, isHeld := m.HoldOf(version); !isHeld {
		return
	}
	t.putModel(*m, func(m *wire.Model) {
		m.Rollbacks = slices.Clone(m.Rollbacks)
		for k, r := range m.Rollbacks {
			if r.Holds(version) {
				m.Rollbacks[k].Fingerprint = ""
			}
		}
	})
}

// HeldVersion is a schedule's newest version, which stays unreleased because a rollback blocks its settings.
type HeldVersion struct {
	Schedule, Model     string
	Version, RolledBack int
}

// HeldVersions lists the held versions of the schedules that are not paused.
func (v *View) HeldVersions() (held []HeldVersion) {
	hasHold := func(m *wire.Model) bool {
		return slices.ContainsFunc(m.Rollbacks, func(r wire.Rollback) bool { return r.Fingerprint != "" })
	}
	if !slices.ContainsFunc(v.Models(nil), hasHold) {
		return nil // without opening the packed jobs
	}
	for _, s := range v.Schedules(nil) {
		version := v.newestVersionOf(s)
		if version == nil || s.Paused {
			continue
		}
		m, _ := v.Model(nil, version.Model)
		if hold, ok := m.HoldOf(version); ok && !m.IsRolledBack(version.Version) {
			held = append(held, HeldVersion{Schedule: s.Name, Model: m.Name, Version: version.Version, RolledBack: hold.Version})
		}
	}
	return held
}

// newestVersionOf returns the version of a schedule's last run that has registered one, or nil.
func (v *View) newestVersionOf(s *wire.Schedule) *wire.ModelVersion {
	for _, run := range slices.Backward(s.Runs) {
		register, ok := v.Stage(nil, run.Job, registerStage)
		if ok && register.Facts != nil && register.Outputs["manifest"] != "" {
			return firstRecord[wire.ModelVersion](v.txn, tableVersions, "manifest", register.Facts.Model, register.Outputs["manifest"])
		}
	}
	return nil
}
