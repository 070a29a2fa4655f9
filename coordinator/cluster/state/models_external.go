package state

import (
	"maps"
	"slices"
	"strconv"

	"cohort/coordinator/wire"
)

// addVersion adds an external version to a model, and returns its number.
func (t *tx) addVersion(c wire.AddVersion) (string, *wire.Error) {
	m, err := t.checkModel(c.Model, 0)
	if err != nil {
		return "", err
	}
	if c.External.Source == "" {
		return "", refuseWith(wire.CodeInvalid, "an external version of model %s needs a source", m.Name)
	}
	if ref := c.External.Original; ref != (wire.VersionRef{}) {
		original := t.version(ref.Model, ref.Version)
		if original == nil || original.External != nil {
			return "", refuseWith(wire.CodeNotFound, "model %s has no version %d from a pipeline", ref.Model, ref.Version)
		}
	}
	if err := checkTags(c.Tags); err != nil {
		return "", err
	}

	v := wire.ModelVersion{
		Model:    m.Name,
		Version:  m.Versions + 1,
		Stage:    wire.Development,
		Created:  t.now,
		Notes:    c.Notes,
		Tags:     c.Tags,
		External: &c.External,
	}
	t.putModel(*m, func(m *wire.Model) {
		editExternal(m, noChange) // creates m.External, which derives LastTrained from Versions before it changes
		m.Versions = v.Version
	})
	t.putVersion(v, noChange)
	t.appendChange(wire.ModelChange{Model: m.Name, Version: v.Version, What: wire.ChangeRegistered, To: v.Stage, External: true})
	return strconv.Itoa(v.Version), nil
}

// editExternal replaces m.External with a changed copy, creating it if necessary. A new record takes LastTrained from
// m.Versions, because all versions so far came from pipelines.
func editExternal(m *wire.Model, change func(*wire.ExternalVersions)) {
	e := wire.ExternalVersions{LastTrained: m.Versions}
	if m.External != nil {
		e = *m.External
	}
	change(&e)
	m.External = &e
}

// listExternalIn lists an external version under the given stage, and removes it from other stages. Pass "" for a
// deleted version.
func listExternalIn(m *wire.Model, version int, stage wire.ModelStage) {
	editExternal(m, func(e *wire.ExternalVersions) {
		e.Production = withMembership(e.Production, version, stage == wire.Production)
		e.Staging = withMembership(e.Staging, version, stage == wire.Staging)
	})
}

// withMembership returns a copy of a sorted list of versions that contains version if and only if isMember is true.
func withMembership(versions []int, version int, isMember bool) []int {
	versions = slices.DeleteFunc(slices.Clone(versions), func(n int) bool { return n == version })
	if isMember {
		versions = append(versions, version)
		slices.Sort(versions)
	}
	return versions
}

// externalIn returns a model's external versions in the given stage, in ascending order. Only production and staging
// are tracked.
func externalIn(m *wire.Model, stage wire.ModelStage) []int {
	switch {
	case m.External != nil && stage == wire.Production:
		return m.External.Production
	case m.External != nil && stage == wire.Staging:
		return m.External.Staging
	}
	return nil
}

// moveExternal moves an external version to another stage. It never displaces another version.
func (t *tx) moveExternal(v *wire.ModelVersion, c wire.ModelChange) {
	c.Model = v.Model
	c.Version = v.Version
	c.From = v.Stage
	c.External = true
	t.putVersion(*v, func(v *wire.ModelVersion) { v.Stage = c.To })
	t.putModel(*t.model(v.Model), func(m *wire.Model) { listExternalIn(m, v.Version, c.To) })
	t.appendChange(c)
}

// archiveExternal archives the other external versions in the promotion's target stage.
func (t *tx) archiveExternal(p wire.Promote) {
	for _, n := range externalIn(t.model(p.Model), p.Stage) {
		if n != p.Version {
			t.moveExternal(t.version(p.Model, n), wire.ModelChange{What: wire.ChangeArchived, To: wire.Archived, Reason: p.Reason})
		}
	}
}

// checkCopy checks whether an external version may go into production. If it may not, checkCopy returns an error and
// the names of the failed checks. An external version that is not a copy of a pipeline's version always passes.
//
// A copy passes if its original has weights and passes its gates. A failed baseline check counts only if the copy
// belongs to the original's model and the original is not in production. The copy would then be in production alongside
// a different version of that model.
func (t *tx) checkCopy(v *wire.ModelVersion) (failed string, err *wire.Error) {
	original := t.version(v.External.Original.Model, v.External.Original.Version) // an original cannot be deleted while it has copies
	// There is no original only if v is not a copy.
	if original == nil {
		return "", nil
	}
	if err := refuseWithoutWeights(original); err != nil {
		return "evaluation", err
	}
	failed, err = t.checkGates(t.model(original.Model), original)
	if err == nil {
		return "", nil
	}
	baselineApplies := original.Model == v.Model && original.Stage != wire.Production
	if failed == failedBaseline && !baselineApplies {
		return "", nil
	}
	return failed, refuseWith(err.Code, "version %d of model %s is a copy, and %s", v.Version, v.Model, err.Message)
}

// unlistExternal removes a deleted external version from its model's stages and aliases.
func unlistExternal(m *wire.Model, version int) {
	listExternalIn(m, version, "")
	m.Aliases = maps.Clone(m.Aliases)
	maps.DeleteFunc(m.Aliases, func(_ string, n int) bool { return n == version })
}

// originalKey returns the index key that finds copies by their original, or nil if v is not a copy.
func originalKey(v *wire.ModelVersion) []byte {
	if v.External == nil || v.External.Original.Version == 0 {
		return nil
	}
	return append(textKey(v.External.Original.Model), numberKey(uint64(v.External.Original.Version))...)
}

// ExternalVersions lists the external versions of all models, by model and number.
func (v *View) ExternalVersions() (all []*wire.ModelVersion) {
	for version := range eachRecord[wire.ModelVersion](v, tableVersions, "id") {
		if version.External != nil {
			all = append(all, version)
		}
	}
	return all
}
