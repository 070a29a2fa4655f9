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
	if of := c.External.Original; of != (wire.VersionRef{}) {
		if original := t.version(of.Model, of.Version); original == nil || original.External != nil {
			return "", refuseWith(wire.CodeNotFound, "model %s has no version %d from a pipeline", of.Model, of.Version)
		}
	}
	if err := checkTags(c.Tags); err != nil {
		return "", err
	}
	v := wire.ModelVersion{
		Model: m.Name, Version: m.Versions + 1, Stage: wire.Development, Created: t.now, Notes: c.Notes, Tags: c.Tags, External: &c.External,
	}
	t.putModel(*m, func(m *wire.Model) {
		editExternal(m, func(*wire.ExternalVersions) {})
		m.Versions = v.Version
	})
	t.putVersion(v, func(*wire.ModelVersion) {})
	t.appendChange(wire.ModelChange{Model: m.Name, Version: v.Version, What: wire.ChangeRegistered, To: v.Stage, External: true})
	return strconv.Itoa(v.Version), nil
}

// editExternal applies change to a copy of what a model keeps of its external versions, and gives the model that copy.
func editExternal(m *wire.Model, change func(*wire.ExternalVersions)) {
	e := wire.ExternalVersions{LastTrained: m.Versions}
	if m.External != nil {
		e = *m.External
	}
	change(&e)
	m.External = &e
}

// listExternalIn lists an external version under its new stage alone. A version that is deleted has the stage "".
func listExternalIn(m *wire.Model, version int, stage wire.ModelStage) {
	with := func(list []int, listed bool) []int {
		list = slices.DeleteFunc(slices.Clone(list), func(n int) bool { return n == version })
		if listed {
			list = append(list, version)
			slices.Sort(list)
		}
		return list
	}
	editExternal(m, func(e *wire.ExternalVersions) {
		e.Production, e.Staging = with(e.Production, stage == wire.Production), with(e.Staging, stage == wire.Staging)
	})
}

// externalIn returns the external versions of a model that are in production or in staging, ascending.
func externalIn(m *wire.Model, stage wire.ModelStage) []int {
	switch {
	case m.External != nil && stage == wire.Production:
		return m.External.Production
	case m.External != nil && stage == wire.Staging:
		return m.External.Staging
	}
	return nil
}

// moveExternal stores the move of an external version, which displaces no other.
func (t *tx) moveExternal(v *wire.ModelVersion, c wire.ModelChange) {
	c.Model, c.Version, c.From, c.External = v.Model, v.Version, v.Stage, true
	t.putVersion(*v, func(v *wire.ModelVersion) { v.Stage = c.To })
	t.putModel(*t.model(v.Model), func(m *wire.Model) { listExternalIn(m, v.Version, c.To) })
	t.appendChange(c)
}

// archiveExternal archives the other external versions in the stage that a version moves to.
func (t *tx) archiveExternal(p wire.Promote) {
	for _, n := range externalIn(t.model(p.Model), p.Stage) {
		if n != p.Version {
			t.moveExternal(t.version(p.Model, n), wire.ModelChange{What: wire.ChangeArchived, To: wire.Archived, Reason: p.Reason})
		}
	}
}

// checkCopy refuses production to the copy of a pipeline's version that does not pass its gates. failed names what is wrong.
// The baseline counts only in the original's own model, where the copy would stand beside the version in production.
func (t *tx) checkCopy(v *wire.ModelVersion) (failed string, err *wire.Error) {
	original := t.version(v.External.Original.Model, v.External.Original.Version) // it is not deleted while it has copies
	if original == nil {
		return "", nil
	}
	if err := refuseWithoutWeights(original); err != nil {
		return "evaluation", err
	}
	failed, err = t.checkGates(t.model(original.Model), original)
	if err == nil || failed == failedBaseline && (original.Model != v.Model || original.Stage == wire.Production) {
		return "", nil
	}
	return failed, refuseWith(err.Code, "version %d of model %s is a copy, and %s", v.Version, v.Model, err.Message)
}

// forgetExternal takes an external version that is deleted out of its model's stages and aliases.
func forgetExternal(m *wire.Model, version int) {
	listExternalIn(m, version, "")
	m.Aliases = maps.Clone(m.Aliases)
	maps.DeleteFunc(m.Aliases, func(_ string, n int) bool { return n == version })
}

// originalKey is the key of the index of copies.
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
