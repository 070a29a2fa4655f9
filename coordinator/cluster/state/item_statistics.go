package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// itemSums returns the item sums of a version, or nil.
func (t *tx) itemSums(model string, version int) *wire.QuestionSums {
	return firstRecord[wire.QuestionSums](t.Txn, tableItemSums, "id", model, uint64(version))
}

// putItemSums creates or advances a version's online item sums. It rejects an update if the stored sums have changed
// since the leader read them, because a log segment that they were computed from may have been replaced.
func (t *tx) putItemSums(c wire.PutQuestions) (string, *wire.Error) {
	if t.version(c.Model, c.Version) == nil {
		return "", refuseUnknownVersion(c.Model, c.Version)
	}
	log := attemptLog(t.Txn)
	old := t.itemSums(c.Model, c.Version)
	isCreation := old == nil && c.CheckIndex == 0 && c.Blob == ""
	// New sums start at the end of the log, so they cover only later attempts.
	if isCreation {
		t.put(tableItemSums, &wire.QuestionSums{
			Model:    c.Model,
			Version:  c.Version,
			Began:    log.Last,
			Position: log.Last,
			Meta:     wire.Meta{CreateIndex: t.index, ModifyIndex: t.index},
		})
		return "", nil
	}

	hasData := c.Blob != "" || c.Counts != ""
	switch {
	case old == nil || old.ModifyIndex != c.CheckIndex:
		return "", refuseWith(wire.CodeConflict, "the item sums of %s@%d have changed", c.Model, c.Version)
	case !hasData || c.Position <= old.Position || c.Position > log.Sealed:
		return "", refuseWith(wire.CodeInvalid, "cannot advance the item sums to log position %d: the update needs a blob, and a position after %d (stored) and at most %d (sealed)", c.Position, old.Position, log.Sealed)
	case c.Bases != "" && t.level() < featurelevel.Scale:
		return "", refuseWith(wire.CodeInvalid, "item statistics in several blobs need feature level %d", featurelevel.Scale)
	}

	next := *old
	next.Position = c.Position
	next.Blob = c.Blob
	next.Bases = c.Bases
	next.ModifyIndex = t.index
	next.Inputs = c.Inputs
	if old.Blob != "" && old.Inputs != c.Inputs {
		next.Inputs = "" // the sums now mix answers that were processed under different settings
	}
	if c.Counts != "" {
		next.Counts = c.Counts
		next.Counted = c.Position
	}
	t.put(tableItemSums, &next)
	return "", nil
}

// recordTrafficEnds records in QuestionSums.Until the log position at which a version lost its traffic. It clears Until
// for the versions that have traffic. before holds the deployment's previous routes.
//
// It does not change the ModifyIndex of the sums, so that an update that the leader is computing remains valid.
func (t *tx) recordTrafficEnds(d *wire.Deployment, before []wire.Route) {
	if t.level() < featurelevel.RetiredCounts || slices.Equal(before, d.Routes) {
		return
	}
	for _, r := range slices.Concat(before, d.Routes) {
		sums := t.itemSums(d.Model, r.Version)
		if sums == nil {
			continue
		}
		next := *sums
		next.Until = 0
		if d.Share(r.Version) == 0 {
			next.Until = attemptLog(t.Txn).Last
		}
		t.put(tableItemSums, &next)
	}
}

// resetSumsIncluding resets all item sums that may include attempts from a replaced segment, given the segment's last log
// position. Answer counts are kept, because they do not identify any student.
func (t *tx) resetSumsIncluding(last uint64) {
	for _, sums := range listRecords[wire.QuestionSums](nil, t.Txn, tableItemSums, "id") {
		if sums.Began < last {
			t.resetSums(sums)
		}
	}
}

// resetSums clears a version's item sums, so that the leader recomputes them from the log. It advances ModifyIndex even
// if there are no sums yet, so that putItemSums rejects an update that the leader is still computing.
func (t *tx) resetSums(sums *wire.QuestionSums) {
	next := *sums
	next.ModifyIndex = t.index
	if sums.Blob != "" {
		next.Position = sums.Began
		next.Blob = ""
		next.Bases = ""
		next.Inputs = ""
	}
	t.put(tableItemSums, &next)
}

// deleteItemSums deletes the item sums of a deleted version.
func (t *tx) deleteItemSums(v *wire.ModelVersion) {
	if sums := t.itemSums(v.Model, v.Version); sums != nil {
		t.remove(tableItemSums, sums)
	}
}

// maxPastCounts is the number of a model's deleted versions whose counts of live answers are kept. It covers a year of
// nightly deployments.
const maxPastCounts = 366

// keepOnlyCounts deletes the item sums of a deleted version, but keeps its daily counts for the model's live report.
func (t *tx) keepOnlyCounts(v *wire.ModelVersion) {
	sums := t.itemSums(v.Model, v.Version)
	if sums == nil || sums.Counts == "" {
		t.deleteItemSums(v)
		return
	}
	t.resetSums(sums)

	past := listRecords[wire.QuestionSums](nil, t.Txn, tableItemSums, "id", v.Model) // oldest first
	past = slices.DeleteFunc(past, func(s *wire.QuestionSums) bool { return t.version(s.Model, s.Version) != nil })
	if len(past) > maxPastCounts {
		t.remove(tableItemSums, past[0])
	}
}

// ItemSums returns the statistics that a model version has accumulated from live answers since it was deployed: answer
// counts and, if the version uses online updates, item sums. ok is false until the leader starts collecting them.
func (v *View) ItemSums(model string, version int) (sums *wire.QuestionSums, ok bool) {
	return getRecord[wire.QuestionSums](v, nil, tableItemSums, model, uint64(version))
}

// ModelItemSums returns the item sums of all versions of a model, including the counts that keepOnlyCounts has kept.
func (v *View) ModelItemSums(model string) (all []*wire.QuestionSums) {
	for sums := range eachRecord[wire.QuestionSums](v, tableItemSums, "id") {
		if sums.Model == model {
			all = append(all, sums)
		}
	}
	return all
}
