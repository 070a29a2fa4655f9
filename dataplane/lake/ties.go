package lake

import (
	"cmp"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// This file has the rules for the records of an answer that have equal revisions, but come from different files.

// TieCounts counts the answers about which files disagree, although their revisions are equal.
type TieCounts struct {
	// StaleSkills counts the answers that keep a skill which the latest file lacks.
	StaleSkills int64
	// Unordered counts the answers that a file excludes or regrades, although it is not known to be the later file.
	Unordered int64
}

// compareReads returns a positive number if record a counts as read after record b. The record that was read last gives the outcome.
// Numbers in file names compare by value, so that a reread takes 9-30.csv before 10-01.csv, as the increments did.
func (m *recordMerger) compareReads(a, b *arrivedEvent) int {
	switch {
	case len(m.files) == 0 || a.file == b.file || a.isStored() || b.isStored():
	case a.file == 0 || b.file == 0: // a reread has kept a stored record, whose file is gone
		return cmp.Or(decision.CompareFiles(a.File, b.File), cmp.Compare(a.arrival, b.arrival))
	default:
		return cmp.Or(compareNatural(m.files[a.file-1].Name, m.files[b.file-1].Name), cmp.Compare(a.arrival, b.arrival))
	}
	return cmp.Compare(a.arrival, b.arrival)
}

// joinFiles gives all records of a revision the stamp of their latest file, and counts their disagreements. The records must be
// sorted by skill, with the record that gives the outcome first.
func (m *recordMerger) joinFiles(records []arrivedEvent) {
	if !slices.ContainsFunc(records, func(e arrivedEvent) bool { return e.File != records[0].File }) {
		return
	}
	latest := slices.MaxFunc(records, func(a, b arrivedEvent) int {
		return cmp.Or(decision.CompareFiles(a.File, b.File), m.compareReads(&a, &b))
	})
	hasStaleSkill := false
	hasStaleOutcome := false
	eachRun(records, func(a, b *arrivedEvent) bool { return a.Skill == b.Skill }, func(skill []arrivedEvent) {
		k := slices.IndexFunc(skill, func(e arrivedEvent) bool { return e.File == latest.File })
		hasStaleSkill = hasStaleSkill || (isVisible(skill[0]) && k < 0)
		hasStaleOutcome = hasStaleOutcome || (k >= 0 && skill[k].Correct != skill[0].Correct && skill[0].File != latest.File)
	})
	m.Revisions.Ties.StaleSkills += int64(boolToBit(hasStaleSkill))
	m.Revisions.Ties.Unordered += int64(boolToBit(hasStaleOutcome))
	stamp := latestStamp(records)
	for k := range records {
		records[k].File = stamp
	}
}

func latestStamp(records []arrivedEvent) (stamp dataplane.FileStamp) {
	for k := range records {
		stamp = max(stamp, records[k].File)
	}
	return stamp
}

// withdrawsRevision reports whether a marker withdraws the newest revision of an answer.
func withdrawsRevision(marker *arrivedEvent, revision []arrivedEvent) bool {
	if marker.Updated != revision[0].Updated {
		return marker.Updated > revision[0].Updated
	}
	isLater := decision.CompareFiles(marker.File, revision[0].File) > 0
	isNew := marker.file > 0
	// If a filter already hides the records, a new marker probably comes from that filter, and must not outlast it.
	return isLater && (!isNew || slices.ContainsFunc(revision, isVisible))
}

// isUnorderedExclusion reports whether a file that was just read excludes all rows of a visible answer, and may be the answer's latest
// file, although it is not known to be. records has all of the answer's records.
func isUnorderedExclusion(marker *arrivedEvent, records []arrivedEvent) bool {
	if marker.isStored() || marker.File == decision.NoFile || !slices.ContainsFunc(records, isVisible) {
		return false
	}
	version := decision.VersionOf(&marker.Event)
	isTied := false
	for k := range records {
		e := &records[k]
		order := decision.VersionOf(&e.Event).Compare(version)
		if e.File == marker.File || e.Updated > marker.Updated || (order > 0 && !e.isStored()) {
			return false
		}
		isTied = isTied || order >= 0
	}
	return isTied
}

func isVisible(e arrivedEvent) bool { return e.State == decision.Visible }
