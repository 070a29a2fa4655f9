package state

import (
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (t *tx) deletesAllVersions(c wire.DeleteVersion) bool {
	return c.All && t.level() >= featurelevel.VersionLimits
}

// deleteAllVersions deletes all versions of a model, or none if one has replicas or a copy in another model. The model's name and
// history remain, so that its version numbers are never reused.
func (t *tx) deleteAllVersions(c wire.DeleteVersion) (string, *wire.Error) {
	m, err := t.checkModel(c.Model, 0)
	if err != nil {
		return "", err
	}
	if d := t.deployment(m.Name); d != nil && d.Status != wire.Ended {
		return "", refuseWith(wire.CodeConflict, `model %s is deployed: run "cohort deploy stop %[1]s" first`, m.Name)
	}
	t.releaseVersions(m, c.Reason)
	versions := listRecords[wire.ModelVersion](nil, t.Txn, tableVersions, "id", m.Name)
	for _, v := range slices.Backward(versions) { // a copy is newer than its original
		if _, err := t.deleteVersion(wire.DeleteVersion{Model: m.Name, Version: v.Version, Reason: c.Reason}); err != nil {
			return "", err
		}
	}
	for _, counts := range t.view().ModelItemSums(m.Name) { // left by keepOnlyCounts
		t.remove(tableItemSums, counts)
	}
	t.deleteFeed(m.Name)
	return m.Name, nil
}

// releaseVersions removes a model's references to its versions.
func (t *tx) releaseVersions(m *wire.Model, reason string) {
	for _, alias := range slices.Sorted(maps.Keys(m.Aliases)) {
		t.appendChange(wire.ModelChange{Model: m.Name, What: wire.ChangeAlias, Alias: alias})
	}
	for _, n := range []int{m.Production, m.Staging} {
		if v := t.version(m.Name, n); v != nil {
			t.moveVersion(v, wire.ModelChange{What: wire.ChangeArchived, To: wire.Archived, Reason: reason})
		}
	}
	t.putModel(*t.model(m.Name), func(m *wire.Model) {
		m.Production = 0
		m.Previous = 0
		m.Aliases = nil
		m.Rollbacks = nil
	})
}
