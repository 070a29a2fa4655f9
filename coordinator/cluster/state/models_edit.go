package state

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// putKey stores a coordinator's public signing key. Keys are never replaced, so that existing signatures remain
// verifiable.
func (t *tx) putKey(c wire.PutKey) (string, *wire.Error) {
	key := c.Key
	if len(key.Public) != ed25519.PublicKeySize || key.ID != wire.KeyID(key.Public) {
		return "", refuseWith(wire.CodeInvalid, "signing key %q is not an ed25519 public key, or does not match its id", key.ID)
	}
	if firstRecord[wire.SigningKey](t.Txn, tableKeys, "id", key.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "signing key %s is already registered", key.ID)
	}
	key.CreateIndex = t.index
	key.ModifyIndex = t.index
	t.put(tableKeys, &key)
	return key.ID, nil
}

// editModel sets or deletes an alias, or sets the notes of a version. If the command has both notes and an alias, only
// the notes are set.
func (t *tx) editModel(c wire.SetModel) (string, *wire.Error) {
	m, err := t.checkModel(c.Model, c.CheckIndex)
	if err != nil {
		return "", err
	}
	if c.Alias == "" && c.Notes == nil {
		return "", refuseWith(wire.CodeInvalid, "neither an alias nor a note is given")
	}
	v := t.version(m.Name, c.Version)
	onlyDropsAlias := c.Drop && c.Notes == nil
	if v == nil && !onlyDropsAlias {
		return "", refuseUnknownVersion(m.Name, c.Version)
	}
	if c.Notes != nil {
		t.putVersion(*v, func(v *wire.ModelVersion) { v.Notes = *c.Notes })
		t.appendChange(wire.ModelChange{Model: m.Name, Version: v.Version, What: wire.ChangeNote, Reason: *c.Notes})
		return m.Name, nil
	}
	return m.Name, t.setAlias(m, c)
}

// setAlias points an alias to a version, or deletes it.
func (t *tx) setAlias(m *wire.Model, c wire.SetModel) *wire.Error {
	isNew := m.Aliases[c.Alias] == 0
	if isNew && !c.AnyAlias {
		if err := wire.CheckAlias(c.Alias); err != nil {
			return refuseWith(wire.CodeInvalid, "%v", err)
		}
	}

	aliases := maps.Clone(m.Aliases)
	if aliases == nil {
		aliases = map[string]int{}
	}
	change := wire.ModelChange{Model: m.Name, What: wire.ChangeAlias, Alias: c.Alias, Version: c.Version}
	if c.Drop {
		if aliases[c.Alias] == 0 {
			return refuseWith(wire.CodeNotFound, "model %s has no alias %q", m.Name, c.Alias)
		}
		delete(aliases, c.Alias)
		change.Version = 0
	} else {
		aliases[c.Alias] = c.Version
	}
	t.putModel(*m, func(m *wire.Model) { m.Aliases = aliases })
	t.appendChange(change)
	return nil
}

// deleteVersion deletes a version that nothing depends on. Its number is never reused, and its history is kept.
func (t *tx) deleteVersion(c wire.DeleteVersion) (string, *wire.Error) {
	if t.deletesAllVersions(c) {
		return t.deleteAllVersions(c)
	}
	m, err := t.checkModel(c.Model, 0)
	if err != nil {
		return "", err
	}
	v := t.version(m.Name, c.Version)
	if v == nil {
		return "", refuseUnknownVersion(m.Name, c.Version)
	}
	if why := t.reasonToKeep(m, v); why != "" {
		return "", refuseWith(wire.CodeConflict, "version %d of model %s %s", v.Version, m.Name, why)
	}
	t.deleteItemSums(v)
	t.removeVersion(v, c.Reason)
	return m.Name, nil
}

// removeVersion deletes a version's record, and notes the deletion in the model's history.
func (t *tx) removeVersion(v *wire.ModelVersion, reason string) {
	m := t.model(v.Model)
	t.remove(tableVersions, v)
	t.appendChange(wire.ModelChange{
		Model:    m.Name,
		Version:  v.Version,
		What:     wire.ChangeDeleted,
		From:     v.Stage,
		Reason:   reason,
		External: v.External != nil,
	})
	t.putModel(*m, func(m *wire.Model) {
		if v.External != nil {
			unlistExternal(m, v.Version)
		}
	})
	if d := t.deployment(v.Model); d != nil && d.KeepsDefault {
		t.settleDefault()
	}
}

// reasonToKeep returns why a version can't be deleted, or "" if it can.
func (t *tx) reasonToKeep(m *wire.Model, v *wire.ModelVersion) string {
	if v.External != nil {
		return ""
	}
	if v.Stage == wire.Production || v.Stage == wire.Staging {
		return "is in " + string(v.Stage)
	}
	if v.Version == m.Previous {
		return "is what a rollback goes to"
	}
	if d := t.deployment(m.Name); d != nil && d.Jobs[v.Version] != "" {
		return "has replicas: stop them first"
	}
	for _, alias := range slices.Sorted(maps.Keys(m.Aliases)) {
		if m.Aliases[alias] == v.Version {
			return "has the alias " + alias
		}
	}
	if job := t.jobAboutToPromote(v); job != "" {
		return "is about to be promoted by job " + job
	}
	copied := firstRecord[wire.ModelVersion](t.Txn, tableVersions, "original", m.Name, uint64(v.Version))
	if copied != nil {
		return fmt.Sprintf("has the files of its copy %s@%d: delete that first", copied.Model, copied.Version)
	}
	return ""
}

// jobAboutToPromote returns the ID of a job that has yet to promote or deploy a version, or "".
func (t *tx) jobAboutToPromote(v *wire.ModelVersion) string {
	if t.level() < featurelevel.SparedVersions {
		return ""
	}
	for _, j := range t.view().OpenJobs() {
		for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "open", j.ID) {
			if s.Kind == stagekind.Promote && t.resolver(j.ID).resolveUnmarked(s)["manifest"] == v.Manifest {
				return j.ID
			}
		}
	}
	return ""
}
