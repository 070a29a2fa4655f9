package state

import (
	"strings"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// The model registry holds models, versions, evaluations, signing keys, and an append-only history of each model's
// changes.

// changeKey returns the index key that orders a model's history, oldest first.
func changeKey(c *wire.ModelChange) []byte {
	key := append(textKey(c.Model), numberKey(c.Index)...)
	return append(key, numberKey(uint64(c.Version))...)
}

func (t *tx) model(name string) *wire.Model {
	return firstRecord[wire.Model](t.Txn, tableModels, "id", name)
}

func (t *tx) version(model string, n int) *wire.ModelVersion {
	return versionOf(t.Txn, model, n)
}

// versionOf returns version n of a model, or nil.
func versionOf(txn *memdb.Txn, model string, n int) *wire.ModelVersion {
	return firstRecord[wire.ModelVersion](txn, tableVersions, "id", model, uint64(n))
}

// weightsInProduction returns the hash of the weights of a model's production version, or "" if there is none. It also
// returns "" if the weights were written off as lost, so that a new version can be evaluated without a baseline.
func weightsInProduction(txn *memdb.Txn, model string) string {
	m := firstRecord[wire.Model](txn, tableModels, "id", model)
	if m == nil || m.Production == 0 {
		return ""
	}
	weights := versionOf(txn, model, m.Production).Weights
	if isWrittenOff(txn, weights) {
		return ""
	}
	return weights
}

// putModel stores a changed copy of a model.
func (t *tx) putModel(m wire.Model, change func(*wire.Model)) {
	change(&m)
	if m.CreateIndex == 0 {
		m.CreateIndex = t.index
	}
	m.ModifyIndex = t.index
	t.put(tableModels, &m)
}

// putVersion stores a changed copy of a version.
func (t *tx) putVersion(v wire.ModelVersion, change func(*wire.ModelVersion)) {
	change(&v)
	if v.CreateIndex == 0 {
		v.CreateIndex = t.index
	}
	v.ModifyIndex = t.index
	t.put(tableVersions, &v)
}

// appendChange appends a change to its model's history.
func (t *tx) appendChange(c wire.ModelChange) {
	c.Index = t.index
	c.Time = t.now
	c.Actor = t.actor
	t.put(tableHistory, &c)
}

// replayHistory replays a model's history to determine the current and past versions in production and staging.
func (t *tx) replayHistory(model string) wire.VersionStages {
	return wire.Replay(t.history(model))
}

// history returns a model's changes, oldest first.
func (t *tx) history(model string) []wire.ModelChange {
	changes := listRecords[wire.ModelChange](nil, t.Txn, tableHistory, "id", model)
	return dereferenceChanges(changes)
}

func dereferenceChanges(changes []*wire.ModelChange) []wire.ModelChange {
	all := make([]wire.ModelChange, len(changes))
	for k, c := range changes {
		all[k] = *c
	}
	return all
}

// checkModel returns a model. It returns an error if the model does not exist, or if checkIndex is neither 0 nor the
// model's ModifyIndex.
func (t *tx) checkModel(name string, checkIndex uint64) (*wire.Model, *wire.Error) {
	m := t.model(name)
	switch {
	case m == nil:
		return nil, refuseWith(wire.CodeNotFound, "no model %q", name)
	case checkIndex != 0 && checkIndex != m.ModifyIndex:
		return nil, refuseStaleIndex("model "+name, m.ModifyIndex, checkIndex)
	}
	return m, nil
}

// refuseUnknownVersion returns the error for a command on a version that does not exist.
func refuseUnknownVersion(model string, n int) *wire.Error {
	return refuseWith(wire.CodeNotFound, "model %s has no version %d", model, n)
}

// evaluatingJobs returns the IDs of the jobs whose evaluations a version refers to. They may be equal or empty.
func evaluatingJobs(v *wire.ModelVersion) []string {
	first, _, _ := strings.Cut(v.Evaluation, "/")
	newest, _, _ := strings.Cut(v.NewestEvaluation(), "/")
	return []string{first, newest}
}
