package state

import (
	"maps"
	"slices"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// deferredRuns marks a dataset whose MLflow runs must still be erased. The dataset contained erased students, but the
// MLflow journal was unreadable during the erasure.
type deferredRuns struct {
	Dataset string `json:"dataset"`
}

// writeOffBlob records that a blob is lost, and drops or replaces the records that would otherwise keep failing.
func (t *tx) writeOffBlob(c wire.WriteOffBlob) (string, *wire.Error) {
	if c.Hash == "" || c.Reason == "" {
		return "", refuseWith(wire.CodeInvalid, "a write-off needs the hash of a blob and a reason")
	}
	if isWrittenOff(t.Txn, c.Hash) {
		return c.Hash, nil
	}
	if c.Placeholder != nil {
		if err := t.replaceLostSegment(c.Hash, *c.Placeholder); err != nil {
			return "", err
		}
	}
	t.dropLostResults(c.Outputs)
	t.dropLostSums(c.Hash)
	t.put(tableWrittenOff, &wire.WrittenOffBlob{
		Hash:   c.Hash,
		What:   c.What,
		Reason: c.Reason,
		By:     t.actor,
		Time:   t.now,
		Meta:   wire.Meta{CreateIndex: t.index, ModifyIndex: t.index},
	})
	return c.Hash, nil
}

// replaceLostSegment replaces a lost segment of the attempt log with a placeholder. The lost blob is never accepted
// again, because old extraction plans still refer to it and later erasures would not search it.
func (t *tx) replaceLostSegment(hash string, placeholder wire.AttemptSegment) *wire.Error {
	old := firstRecord[wire.AttemptSegment](t.Txn, tableSegments, "id", placeholder.First)
	isLostSegment := old != nil && old.Hash == hash && old.Last == placeholder.Last
	hasNewBlob := placeholder.Hash != "" && placeholder.Hash != hash
	if !isLostSegment || !hasNewBlob {
		return refuseWith(wire.CodeConflict, "blob %s is not the segment with attempts %d to %d", hash, placeholder.First, placeholder.Last)
	}

	placeholder.CreateIndex = old.CreateIndex
	placeholder.ModifyIndex = t.index
	t.put(tableSegments, &placeholder)
	t.put(tableErasedFiles, &erasedFile{Hash: hash, Index: t.index})
	t.resetSumsIncluding(old.Last)

	log := attemptLog(t.Txn)
	droppedDigests := t.dropDigests(old.First, old.Last)
	log.Known -= droppedDigests
	log.Lost += old.Last - old.First + 1
	t.put(tableAttemptLog, &log)
	return nil
}

// dropLostResults deletes the cached and latest results that include any of the lost outputs, so that their stages run
// again. It also deletes a latest result whose plan is lost. A latest result that has only lost inputs is kept without
// those inputs.
func (t *tx) dropLostResults(lost []string) {
	isAffected := func(named map[string]string) bool {
		for _, hash := range named {
			if slices.Contains(lost, hash) {
				return true
			}
		}
		return false
	}
	for _, r := range listRecords[wire.CachedResult](nil, t.Txn, tableCachedResults, "id") {
		if isAffected(r.Outputs) {
			t.remove(tableCachedResults, r)
		}
	}
	for _, r := range listRecords[wire.LatestResult](nil, t.Txn, tableLatestResults, "id") {
		isLost := isAffected(r.Outputs) || slices.Contains(lost, r.Plan)
		if isLost && isAnswerSet(r) {
			t.emptyAnswerSet(*r)
		} else if isLost {
			t.remove(tableLatestResults, r)
		} else if isAffected(r.Inputs) { // otherwise a run without new data would be given the lost inputs again
			kept := *r
			kept.Inputs = maps.Clone(r.Inputs)
			maps.DeleteFunc(kept.Inputs, func(_, hash string) bool { return slices.Contains(lost, hash) })
			t.put(tableLatestResults, &kept)
		}
	}
}

// dropLostSums resets the item sums and live counts that were stored in a lost blob, so that they are recomputed from
// the attempt log.
func (t *tx) dropLostSums(hash string) {
	for _, sums := range listRecords[wire.QuestionSums](nil, t.Txn, tableItemSums, "id") {
		if !slices.Contains(sums.Blobs(), hash) && sums.Counts != hash {
			continue
		}
		next := *sums
		next.Position = sums.Began
		next.Blob = ""
		next.Bases = ""
		next.ModifyIndex = t.index
		if sums.Counts == hash {
			next.Counts = ""
			next.Counted = 0
		}
		t.put(tableItemSums, &next)
	}
}

// reinstateBlob reverses a write-off. It reopens the erasures that finished since the write-off, because they did not
// search the blob.
func (t *tx) reinstateBlob(c wire.ReinstateBlob) (string, *wire.Error) {
	writeOff := firstRecord[wire.WrittenOffBlob](t.Txn, tableWrittenOff, "id", c.Hash)
	if writeOff == nil {
		return "", refuseWith(wire.CodeNotFound, "blob %s is not written off", c.Hash)
	}
	t.remove(tableWrittenOff, writeOff)
	for _, student := range listRecords[wire.ForgottenStudent](nil, t.Txn, tableForgotten, "id") {
		if student.Erased != 0 && student.ModifyIndex > writeOff.CreateIndex {
			reopened := *student
			reopened.Erased = 0
			reopened.ModifyIndex = t.index
			t.put(tableForgotten, &reopened)
			t.dropLookup(student.ID)
		}
	}
	return c.Hash, nil
}

// noteUnsearched applies the parts of an erasure that concern written-off blobs. It rejects the erasure if it skipped a
// blob that has since been reinstated. It then updates the list of datasets whose MLflow runs must still be erased (see
// deferredRuns).
func (t *tx) noteUnsearched(c wire.Erase) *wire.Error {
	for _, hash := range c.Unsearched {
		if !isWrittenOff(t.Txn, hash) {
			return refuseWith(wire.CodeConflict, "the erasure skipped blob %s as lost, but the blob is stored again and must be searched", hash)
		}
	}
	for _, dataset := range c.DeferredRuns {
		t.put(tableDeferredRuns, &deferredRuns{Dataset: dataset})
	}
	for _, dataset := range c.ErasedRuns {
		if d := firstRecord[deferredRuns](t.Txn, tableDeferredRuns, "id", dataset); d != nil {
			t.remove(tableDeferredRuns, d)
		}
	}
	return nil
}

func isWrittenOff(txn *memdb.Txn, hash string) bool {
	return firstRecord[wire.WrittenOffBlob](txn, tableWrittenOff, "id", hash) != nil
}

// IsWrittenOff reports whether an admin has written off a blob.
func (v *View) IsWrittenOff(hash string) bool { return isWrittenOff(v.txn, hash) }

// WrittenOffBlobs lists the written-off blobs by hash.
func (v *View) WrittenOffBlobs() []*wire.WrittenOffBlob {
	return allRecords[wire.WrittenOffBlob](v, nil, tableWrittenOff, "id")
}

// HasJournalRecords reports whether a blob holds the records of a journal segment.
func (v *View) HasJournalRecords(hash string) bool {
	return slices.ContainsFunc(v.Journals(), func(j *wire.Journal) bool {
		return slices.ContainsFunc(j.Segments, func(s wire.JournalSegment) bool { return s.Records == hash })
	})
}

// AwaitedSegment returns the hash of a written-off blob that holds journal records, or "". That journal cannot be read
// until the blob is restored, because reading only the older segments would bring back records that were deleted later.
func (v *View) AwaitedSegment() string {
	for w := range eachRecord[wire.WrittenOffBlob](v, tableWrittenOff, "id") {
		if v.HasJournalRecords(w.Hash) {
			return w.Hash
		}
	}
	return ""
}

// DeferredRuns lists the datasets with erased students whose MLflow runs still have to be erased.
func (v *View) DeferredRuns() (datasets []string) {
	for d := range eachRecord[deferredRuns](v, tableDeferredRuns, "id") {
		datasets = append(datasets, d.Dataset)
	}
	return datasets
}
