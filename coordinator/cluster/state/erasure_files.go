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
	"cohort/dataplane/featurelevel"
)

// erase removes the state's references to data of erased students. It skips unfinished jobs, which may still read that
// data; the leader erases their references after they finish.
func (t *tx) erase(c wire.Erase) (string, *wire.Error) {
	if err := t.checkReaders(c); err != nil {
		return "", err
	}
	if err := t.noteUnsearched(c); err != nil {
		return "", err
	}
	if err := t.eraseAttempts(c); err != nil {
		return "", err
	}
	for _, learned := range c.Learned {
		if err := t.eraseVersion(learned); err != nil {
			return "", err
		}
	}

	for _, v := range listRecords[wire.ModelVersion](nil, t.Txn, tableVersions, "id") {
		// An erased version may share its weights with a version that is in use, or whose weights the command did not drop.
		isSpared := v.HasWeights() && t.level() >= featurelevel.SparedWeights
		if isSpared || versionInUse(t.Txn, v) != "" {
			delete(c.Replaced, v.Weights)
		}
	}
	if c.Redactions != nil {
		t.redact(c.Redactions)
		t.replacePlans(c.Replaced)
	}
	if len(c.Replaced) > 0 {
		t.noteExportedStudents(c)
		t.noteErasureInFeeds(c)
		t.replaceDatasets(c)
		t.replaceHashes(c.Replaced)
		t.noteRewrittenFeatures(c.Features)
	}
	t.refreshRollbackTargets()

	for _, hash := range c.Removed {
		t.put(tableErasedFiles, &erasedFile{Hash: hash, Index: t.index})
	}
	for _, id := range c.Students {
		t.markStudentErased(id, c.Redactions != nil)
	}
	return "", nil
}

// eraseAttempts applies the parts of an erasure that concern the attempt log and the item sums computed from it.
func (t *tx) eraseAttempts(c wire.Erase) *wire.Error {
	if c.Tail {
		students := listRecords[wire.ForgottenStudent](nil, t.Txn, tableForgotten, "id")
		t.emptyTail(students)
	}

	// Replacing a segment resets item sums, so the subtracted sums are computed before and stored after.
	subtracted, err := t.subtractedSums(c.Sums)
	if err != nil {
		return err
	}
	for _, segment := range c.Segments {
		old := firstRecord[wire.AttemptSegment](t.Txn, tableSegments, "id", segment.First)
		if old == nil || old.Last != segment.Last || segment.Hash == "" {
			return refuseWith(wire.CodeConflict, "the attempt log has no segment from %d to %d", segment.First, segment.Last)
		}
		segment.CreateIndex = old.CreateIndex
		segment.ModifyIndex = t.index
		t.put(tableSegments, &segment)
		t.resetSumsIncluding(segment.Last)
	}
	for _, sums := range subtracted {
		t.put(tableItemSums, sums)
	}

	t.updateSpellings(c)
	return nil
}

// markStudentErased records that a student's erasure is complete, and whether it redacted text fields. If the erasure
// was already complete, the record changes only when text is redacted for the first time. It then keeps its original
// completion time.
func (t *tx) markStudentErased(id string, redacted bool) {
	student := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", id)
	if student == nil {
		return
	}
	isFirstRedaction := redacted && !student.Redacted
	if student.Erased != 0 && !isFirstRedaction {
		return
	}
	done := *student
	done.Erased = cmp.Or(student.Erased, t.now)
	done.Redacted = redacted
	done.ModifyIndex = t.index
	t.put(tableForgotten, &done)
}

// eraseVersion records that a version was trained on erased students. It drops the weights if learned.DropWeights is
// set, and returns an error if the version still needs them. It resets the version's item sums if learned.OthersChanged
// is set.
func (t *tx) eraseVersion(learned wire.LearnedVersion) *wire.Error {
	v := t.version(learned.Model, learned.Version)
	if v == nil {
		return nil // it was deleted in the meantime
	}
	changed := *v
	changed.ModifyIndex = t.index
	changed.Remaining = t.view().RemainingAfter(v, learned)
	if learned.DropWeights {
		if why := versionInUse(t.Txn, v); why != "" {
			return refuseWith(wire.CodeConflict, "cannot drop the weights of %s@%d, because it %s", v.Model, v.Version, why)
		}
		changed.Weights = ""
		t.dropsWeights = true
	}
	t.put(tableVersions, &changed)

	sums := t.itemSums(learned.Model, learned.Version)
	if sums != nil && learned.OthersChanged {
		t.resetSums(sums)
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

// replaceDatasets replaces dataset records with their successors, which exclude the erased students. A successor
// inherits the name, the mask and the creation details of the old record. A replaced dataset without a successor is
// deleted.
func (t *tx) replaceDatasets(c wire.Erase) {
	oldIDs := slices.Sorted(maps.Keys(c.Replaced)) // sorted for determinism, since several datasets may have the same successor
	for _, successor := range c.Datasets {
		for _, oldID := range oldIDs {
			if c.Replaced[oldID] != successor.ID {
				continue
			}
			if old := t.dataset(oldID); old != nil {
				successor.Name = t.chooseDatasetName(successor.ID, old.Name)
				successor.Created = old.Created
				successor.Imported = old.Imported
				successor.Mask = old.Mask
				successor.Sites = old.Sites
				successor.CreateIndex = old.CreateIndex
				successor.ModifyIndex = t.index
				t.put(tableDatasets, &successor)
			}
		}
	}
	for _, oldID := range oldIDs {
		if old := t.dataset(oldID); old != nil {
			t.remove(tableDatasets, old)
		}
	}
}

var hashInText = regexp.MustCompile(`[0-9a-f]{64}`)

// replaceHashes rewrites the hashes in all records that refer to files, except in the records of unfinished jobs.
// replaced maps each old hash to its successor, or to "" if there is none. A record that is useless without an erased
// file is deleted.
func (t *tx) replaceHashes(replaced map[string]string) {
	t.unpackJobsReferringTo(replaced)
	for _, table := range snapshotTables() {
		name := table.schema.Name
		if slices.Contains(tablesWithoutBlobs, name) {
			continue
		}
		for _, record := range listUnpacked(t, name) {
			if t.belongsToUnfinishedJob(record) || !mayReferTo(record, replaced) {
				continue
			}
			text, found := substituteHashes(must(json.Marshal(record)), replaced)
			if !found {
				continue
			}
			changed := table.newRecord()
			if err := json.Unmarshal(text, changed); err != nil {
				panic(fmt.Sprintf("state: decode a record of table %s after replacing its hashes: %v", name, err)) // impossible, since hashes occur only in strings
			}
			// Remove the old record explicitly, because the replaced hash may be part of its key.
			t.remove(name, record)
			if isUsefulAfterErasure(changed) {
				t.put(name, changed)
			}
		}
	}
}

// substituteHashes replaces hashes in text with their successors, or with wire.ErasedFile if they have none. It reports
// whether text contained any of the replaced hashes.
func substituteHashes(text []byte, replaced map[string]string) (result []byte, found bool) {
	result = hashInText.ReplaceAllFunc(text, func(hash []byte) []byte {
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
	return result, found
}

// listUnpacked returns a table's records, except those that are compressed in a packedJob.
func listUnpacked(t *tx, table string) (all []any) {
	it := must(t.Get(table, "id"))
	for r := it.Next(); r != nil; r = it.Next() {
		all = append(all, r)
	}
	return all
}

// belongsToUnfinishedJob reports whether a record belongs to an unfinished job.
func (t *tx) belongsToUnfinishedJob(record any) bool {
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

// mayReferTo reports whether a record may refer to one of the replaced hashes. This cheap check avoids the JSON encoding
// of most stages and segments, which are numerous.
func mayReferTo(record any, replaced map[string]string) bool {
	isReplaced := func(hash string) bool {
		_, ok := replaced[hash]
		return ok
	}
	switch r := record.(type) {
	case *wire.AttemptSegment:
		return isReplaced(r.Hash)
	case *wire.Stage:
		for _, files := range []map[string]string{r.Inputs, r.Resolved, r.Outputs} {
			for _, hash := range files {
				if isReplaced(hash) {
					return true
				}
			}
		}
		return r.Checkpoint != nil && isReplaced(r.Checkpoint.Hash)
	default:
		return true
	}
}

// isUsefulAfterErasure reports whether a record is still useful after files that it referred to were erased. For a
// *wire.LatestResult, it also deletes the erased outputs.
func isUsefulAfterErasure(record any) bool {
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
