package state

import (
	"maps"
	"strings"

	"cohort/coordinator/wire"
)

// This file has the commands that create, describe, rename, delete and tag models.

// maxTagBytes limits the total size of the tags of one model or version. Every coordinator keeps the tags in memory,
// and copies them on each change.
const maxTagBytes = 1 << 20

// createModel creates a model without versions.
func (t *tx) createModel(c wire.CreateModel) (string, *wire.Error) {
	if err := t.checkFreeName(c.Model); err != nil {
		return "", err
	}
	if err := checkTags(c.Tags); err != nil {
		return "", err
	}
	t.putModel(wire.Model{Name: c.Model, Description: c.Description, Tags: c.Tags}, noChange)
	t.appendChange(wire.ModelChange{Model: c.Model, What: wire.ChangeCreated})
	return c.Model, nil
}

// checkFreeName returns an error if a model name is taken, or cannot be used as an index key.
func (t *tx) checkFreeName(name string) *wire.Error {
	switch {
	case name == "" || strings.Contains(name, "\x00"):
		return refuseWith(wire.CodeInvalid, "%q can't be the name of a model", name)
	case t.model(name) != nil:
		return refuseWith(wire.CodeConflict, "model %q already exists", name)
	}
	return nil
}

// describeModel sets a model's description.
func (t *tx) describeModel(c wire.DescribeModel) (string, *wire.Error) {
	m, err := t.checkModel(c.Model, 0)
	if err != nil {
		return "", err
	}
	t.putModel(*m, func(m *wire.Model) { m.Description = c.Description })
	t.appendChange(wire.ModelChange{Model: m.Name, What: wire.ChangeDescribed})
	return m.Name, nil
}

// renameModel moves a model, its versions and its history to another name. Renaming a model to its current name does
// nothing. A model with versions from pipelines cannot be renamed.
func (t *tx) renameModel(c wire.RenameModel) (string, *wire.Error) {
	m, err := t.checkUntrained(c.Model, "renamed: their manifests are signed with its name")
	if err != nil || c.To == c.Model {
		return c.To, err
	}
	if err := t.checkFreeName(c.To); err != nil {
		return "", err
	}
	versions, history := t.dropModel(m)
	t.putModel(*m, func(m *wire.Model) { m.Name = c.To })
	for _, v := range versions {
		t.putVersion(*v, func(v *wire.ModelVersion) { v.Model = c.To })
	}
	for _, change := range dereferenceChanges(history) {
		change.Model = c.To
		t.put(tableHistory, &change)
	}
	t.appendChange(wire.ModelChange{Model: c.To, What: wire.ChangeRenamed, Reason: "from " + c.Model})
	return c.To, nil
}

// deleteModel deletes a model into which no pipeline has registered, with its versions and history.
func (t *tx) deleteModel(c wire.DeleteModel) (string, *wire.Error) {
	m, err := t.checkUntrained(c.Model, "deleted as a whole: delete its versions individually")
	if err != nil {
		return "", err
	}
	t.dropModel(m)
	return m.Name, nil
}

// checkUntrained returns a model, or an error if a pipeline has ever registered a version in it. Jobs, deployments and
// copies refer to such a version by model name and number, so neither may change or be reused. operation completes the
// error message "so it is not ...", for example with "renamed".
func (t *tx) checkUntrained(name, operation string) (*wire.Model, *wire.Error) {
	m, err := t.checkModel(name, 0)
	if err != nil {
		return nil, err
	}
	if m.LastTrained() > 0 {
		return nil, refuseWith(wire.CodeConflict, "pipelines have registered versions of model %s, so it is not %s", name, operation)
	}
	return m, nil
}

// dropModel deletes a model with its versions and history, and returns the deleted versions and history.
func (t *tx) dropModel(m *wire.Model) ([]*wire.ModelVersion, []*wire.ModelChange) {
	versions := listRecords[wire.ModelVersion](nil, t.Txn, tableVersions, "id", m.Name)
	history := listRecords[wire.ModelChange](nil, t.Txn, tableHistory, "id", m.Name)
	for _, v := range versions {
		t.remove(tableVersions, v)
	}
	for _, c := range history {
		t.remove(tableHistory, c)
	}
	t.remove(tableModels, m)
	return versions, history
}

// tagModel sets or deletes a tag of a version, or of the model itself if c.Version is 0. Tag changes are not recorded
// in the history, because clients may set thousands of tags.
func (t *tx) tagModel(c wire.TagModel) (string, *wire.Error) {
	m, err := t.checkModel(c.Model, 0)
	if err != nil {
		return "", err
	}
	// If withTag fails, the error discards the transaction, so the oversized tags are never committed.
	if c.Version == 0 {
		t.putModel(*m, func(m *wire.Model) { m.Tags, err = withTag(m.Tags, c.Key, c.Value) })
		return m.Name, err
	}
	v := t.version(m.Name, c.Version)
	if v == nil {
		return "", refuseUnknownVersion(m.Name, c.Version)
	}
	t.putVersion(*v, func(v *wire.ModelVersion) { v.Tags, err = withTag(v.Tags, c.Key, c.Value) })
	return m.Name, err
}

// withTag returns a copy of tags with key set to value, or with key deleted if value is nil. It also returns an error
// if the resulting tags exceed maxTagBytes.
func withTag(tags map[string]string, key string, value *string) (map[string]string, *wire.Error) {
	changed := map[string]string{}
	maps.Copy(changed, tags)
	if value == nil {
		delete(changed, key)
	} else {
		changed[key] = *value
	}
	return changed, checkTags(changed)
}

func checkTags(tags map[string]string) *wire.Error {
	size := 0
	for key, value := range tags {
		size += len(key) + len(value)
	}
	if size > maxTagBytes {
		return refuseWith(wire.CodeInvalid, "the tags of a model or version may total at most %d bytes, but these would total %d", maxTagBytes, size)
	}
	return nil
}
