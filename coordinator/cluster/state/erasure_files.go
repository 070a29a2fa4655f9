package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// erase removes the state's references to data of erased students. It skips unfinished jobs, which may still read that
// data; the leader erases their references after they finish.
func (t *tx) erase(c wire.Erase) (string, *wire.Error) {
	if err := t.noteUnsearched(c); err != nil {
		return "", err
	}
	if c.Tail {
		t.emptyTail(listRecords[wire.ForgottenStudent](nil, t.Txn, tableForgotten, "id"))
	}
	subtracted, err := t.subtractedSums(c.Sums)
	if err != nil {
		return "", err
	}
	for _, s := range c.Segments {
		old := firstRecord[wire.AttemptSegment](t.Txn, tableSegments, "id", s.First)
		if old == nil || old.Last != s.Last || s.Hash == "" {
			return "", refuseWith(wire.CodeConflict, "the attempt log has no segment from %d to %d", s.First, s.Last)
		}
		s.CreateIndex = old.CreateIndex
		s.ModifyIndex = t.index
		t.put(tableSegments, &s)
		t.restartQuestions(s.Last)
	}
	for _, q := range subtracted {
		t.put(tableQuestions, q)
	}
	t.updateSpellings(c)
	for _, l := range c.Learned {
		if err := t.eraseVersion(l); err != nil {
			return "", err
		}
	}
	for _, v := range listRecords[wire.ModelVersion](nil, t.Txn, tableVersions, "id") {
		if versionInUse(t.Txn, v) != "" { // keep weights that an erased version shares with a version in use
			delete(c.Replaced, v.Weights)
		}
	}
	if c.Redactions != nil {
		t.redact(c.Redactions)
		t.replacePlans(c.Replaced)
	}
	if len(c.Replaced) > 0 {
		t.replaceDatasets(c)
		t.replaceHashes(c.Replaced)
	}
	for _, hash := range c.Removed {
		t.put(tableErased, &erasedFile{hash, t.index})
	}
	for _, id := range c.Students {
		if f := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", id); f != nil && (f.Erased == 0 || (c.Redactions != nil && !f.Redacted)) {
			done := *f
			done.Erased = cmp.Or(f.Erased, t.now)
			done.Redacted = c.Redactions != nil
			done.ModifyIndex = t.index
			t.put(tableForgotten, &done)
		}
	}
	return "", nil
}

// eraseVersion records that a version was trained on erased students, and drops its weights if l.DropWeights is set.
func (t *tx) eraseVersion(l wire.LearnedVersion) *wire.Error {
	v := firstRecord[wire.ModelVersion](t.Txn, tableVersions, "id", l.Model, uint64(l.Version))
	if v == nil {
		return nil // it was deleted in the meantime
	}
	changed := *v
	changed.ModifyIndex = t.index
	if v.Remaining == nil {
		changed.Remaining = l.Remaining
	}
	if v.Remaining == nil || len(v.Remaining.Students) > 0 {
		changed.Remaining = addLearnedFrom(changed.Remaining, l.Students)
	}
	if l.DropWeights {
		if why := versionInUse(t.Txn, v); why != "" {
			return refuseWith(wire.CodeConflict, "%s@%d %s", v.Model, v.Version, why)
		}
		changed.Weights = ""
	}
	t.put(tableVersions, &changed)
	if q := firstRecord[wire.QuestionSums](t.Txn, tableQuestions, "id", l.Model, uint64(l.Version)); q != nil && l.OthersChanged {
		t.resetSums(q)
	}
	return nil
}

// versionInUse returns the reason why a version needs its weights, or "" if it does not.
func versionInUse(txn *memdb.Txn, v *wire.ModelVersion) string {
	d := firstRecord[wire.Deployment](txn, tableDeployments, "id", v.Model)
	switch {
	case v.Stage == wire.Production:
		return "is in production"
	case d != nil && d.Jobs[v.Version] != "":
		return "has replicas"
	}
	return ""
}

// VersionInUse returns the reason why a version needs its weights, or "" if it does not.
func (v *View) VersionInUse(of *wire.ModelVersion) string { return versionInUse(v.txn, of) }

// refuseWithoutWeights returns an error if a version is external or its weights were dropped.
func refuseWithoutWeights(v *wire.ModelVersion) *wire.Error {
	if v.External != nil {
		return v.RefuseExternal()
	}
	if v.HasWeights() {
		return nil
	}
	return refuseWith(wire.CodeConflict, "version %d of model %s has no weights any more: it had learned from a student who was forgotten", v.Version, v.Model)
}

// replaceDatasets replaces dataset records with their successors, which exclude the erased students.
func (t *tx) replaceDatasets(c wire.Erase) {
	for _, d := range c.Datasets {
		for _, old := range slices.Sorted(maps.Keys(c.Replaced)) { // sorted for determinism, since several datasets may have the same successor
			if c.Replaced[old] != d.ID {
				continue
			}
			if r := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", old); r != nil {
				d.Name = r.Name
				d.Created = r.Created
				d.Imported = r.Imported
				d.Mask = r.Mask
				d.CreateIndex = r.CreateIndex
				d.ModifyIndex = t.index
				t.put(tableDatasets, &d)
			}
		}
	}
	for old := range c.Replaced {
		if r := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", old); r != nil {
			must(0, t.Delete(tableDatasets, r))
		}
	}
}

var hashInText = regexp.MustCompile(`[0-9a-f]{64}`)

// replaceHashes rewrites the hashes in all records that refer to files, except in the records of unfinished jobs.
func (t *tx) replaceHashes(replaced map[string]string) {
	t.unpackNaming(replaced)
	for _, table := range tables() {
		name := table.schema.Name
		if slices.Contains(namelessTables, name) {
			continue
		}
		for _, record := range listAny(t, name) {
			if t.isReading(record) || !mayName(record, replaced) {
				continue
			}
			text := must(json.Marshal(record))
			found := false
			text = hashInText.ReplaceAllFunc(text, func(hash []byte) []byte {
				successor, ok := replaced[string(hash)]
				if !ok {
					return hash
				}
				found = true
				if successor == "" {
					successor = wire.ErasedFile
				}
				return []byte(successor)
			})
			if !found {
				continue
			}
			changed := table.newRecord()
			if err := json.Unmarshal(text, changed); err != nil {
				panic(fmt.Sprintf("state: %s with other hashes: %v", name, err)) // impossible, since hashes occur only in strings
			}
			must(0, t.Delete(name, record))
			if keepReplaced(changed) {
				t.put(name, changed)
			}
		}
	}
}

// listAny returns a table's records, except those that are compressed in a packedJob.
func listAny(t *tx, table string) (all []any) {
	it := must(t.Get(table, "id"))
	for r := it.Next(); r != nil; r = it.Next() {
		all = append(all, r)
	}
	return all
}

// isReading reports whether a record belongs to an unfinished job.
func (t *tx) isReading(record any) bool {
	id := ""
	switch r := record.(type) {
	case *wire.Job:
		id = r.ID
	case *wire.Stage:
		id = r.Job
	case *wire.Round:
		id = r.Job
	default:
		return false
	}
	j := t.job(id)
	return j != nil && !j.Status.Final()
}

// mayName reports whether a record may refer to one of the replaced hashes. This cheap check avoids the JSON encoding
// of most stages and segments, which are numerous.
func mayName(record any, replaced map[string]string) bool {
	if s, ok := record.(*wire.AttemptSegment); ok {
		_, ok = replaced[s.Hash]
		return ok
	}
	s, ok := record.(*wire.Stage)
	if !ok {
		return true
	}
	for _, all := range []map[string]string{s.Inputs, s.Resolved, s.Outputs} {
		for _, hash := range all {
			if _, ok := replaced[hash]; ok {
				return true
			}
		}
	}
	if s.Checkpoint != nil {
		if _, ok := replaced[s.Checkpoint.Hash]; ok {
			return true
		}
	}
	return false
}

// keepReplaced reports whether a record is still useful after files that it referred to were erased. For a
// *wire.LatestResult, it also deletes the erased outputs.
func keepReplaced(record any) bool {
	switch r := record.(type) {
	case *wire.CachedResult:
		return !hasErased(r.Outputs)
	case *wire.FeatureSet:
		return r.ID != wire.ErasedFile
	case *wire.LatestResult:
		for name, hash := range r.Outputs {
			if hash == wire.ErasedFile {
				delete(r.Outputs, name)
			}
		}
	}
	return true
}

func hasErased(outputs map[string]string) bool {
	for _, hash := range outputs {
		if hash == wire.ErasedFile {
			return true
		}
	}
	return false
}
