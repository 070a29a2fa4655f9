package state

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"cohort/coordinator/wire"
)

// importReason is the reason that a model's history records for an import.
const importReason = "imported from an MLflow server"

// importModel creates a model, or replaces its description, tags and aliases.
func (t *tx) importModel(c wire.ImportModel) (string, *wire.Error) {
	m := &wire.Model{Name: c.Model}
	what := wire.ChangeCreated
	var err *wire.Error
	if c.CheckIndex == 0 { // the model is new
		err = t.checkFreeName(c.Model)
	} else {
		what = wire.ChangeImported
		m, err = t.checkImportable(c.Model, c.CheckIndex)
	}
	if err != nil {
		return "", err
	}
	if err := checkTags(c.Tags); err != nil {
		return "", err
	}
	for _, n := range slices.Sorted(maps.Values(c.Aliases)) {
		if t.version(c.Model, n) == nil {
			return "", refuseUnknownVersion(c.Model, n)
		}
	}
	t.putModel(*m, func(m *wire.Model) {
		m.Description = c.Description
		m.Tags = c.Tags
		m.Aliases = c.Aliases
	})
	t.appendChange(wire.ModelChange{Model: c.Model, What: what, Reason: importReason, Imported: &c.Times})
	return c.Model, nil
}

// checkImportable returns a model, or an error if a pipeline has registered a version in it. An import must not change
// such a model, because the import would bypass the gates that protect its aliases and version numbers.
func (t *tx) checkImportable(name string, checkIndex uint64) (*wire.Model, *wire.Error) {
	if _, err := t.checkModel(name, checkIndex); err != nil {
		return nil, err
	}
	return t.checkUntrained(name, "changed by an import")
}

// importVersion creates or replaces an external version.
func (t *tx) importVersion(c wire.ImportVersion) (string, *wire.Error) {
	m, err := t.checkImportable(c.Model, 0)
	if err != nil {
		return "", err
	}
	isCopy := c.External.Original != (wire.VersionRef{})
	if c.Version < 1 || c.External.Source == "" || isCopy || !isModelStage(c.Stage) {
		return "", refuseWith(wire.CodeInvalid, "an imported version of model %s needs a number, a stage and a source, and cannot be a copy", m.Name)
	}
	if err := checkTags(c.Tags); err != nil {
		return "", err
	}

	v := wire.ModelVersion{Model: m.Name, Version: c.Version}
	change := wire.ModelChange{
		Model:    m.Name,
		Version:  c.Version,
		What:     wire.ChangeRegistered,
		To:       c.Stage,
		Reason:   importReason,
		External: true,
		Imported: &c.Times,
	}
	if old := t.version(m.Name, c.Version); old != nil {
		v = *old
		change.What = wire.ChangeImported
		change.From = old.Stage
	} else if t.wasAssigned(m, c.Version) {
		return "", refuseWith(wire.CodeConflict, "version %d of model %s was deleted, and its number is not reused", c.Version, m.Name)
	}
	// A new version has ModifyIndex 0, so this also checks that the command expected no existing version.
	if v.ModifyIndex != c.CheckIndex {
		return "", refuseChanged(fmt.Sprintf("version %d of model %s", c.Version, m.Name), "")
	}

	t.putModel(*m, func(m *wire.Model) {
		listExternalIn(m, c.Version, c.Stage) // must run before Versions changes, since it derives LastTrained from Versions
		m.Versions = max(m.Versions, c.Version)
	})
	t.putVersion(v, func(v *wire.ModelVersion) {
		v.Stage = c.Stage
		v.Created = c.Times.Created
		v.Notes = c.Notes
		v.Tags = c.Tags
		v.External = &c.External
	})
	t.appendChange(change)
	return strconv.Itoa(c.Version), nil
}

// wasAssigned reports whether a model has ever had the given version number. Imports can leave unused numbers below
// Model.Versions.
func (t *tx) wasAssigned(m *wire.Model, version int) bool {
	if version > m.Versions {
		return false
	}
	history := listRecords[wire.ModelChange](nil, t.Txn, tableHistory, "id", m.Name)
	return slices.ContainsFunc(history, func(c *wire.ModelChange) bool { return c.Version == version })
}
