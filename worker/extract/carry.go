package extract

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/value"
)

// carryRules selects the stored records that a reread keeps. It does not decide any answer: decision.Policy.Decide does that
// afterwards, from these records and the source's.
type carryRules struct {
	hasRevisions   bool // see lake.Events.Revises
	mayHaveExpired bool // see lake.Plan.KeepsMissing and storedMayWin
	isTable        bool // the source has exactly the current form of each row
	bounds         table.Bounds
	filters        *filterEdit
	movedRows      map[rowKey]bool // see findMovedRows
}

// answerRecords has a student's events with one decision.MatchKey.
type answerRecords struct{ records, markers []dataplane.Event }

// isOverwritten reports whether an overwritten file has one of the source's events.
func (a answerRecords) isOverwritten() bool {
	return slices.ContainsFunc(a.records, isOverwritten) || slices.ContainsFunc(a.markers, isOverwritten)
}

// carried has the stored events of an answer that remain.
type carried struct {
	backed  []dataplane.Event // the source still has these records
	expired []dataplane.Event
	markers []dataplane.Event
}

// carryStudent returns the stored events of a student that remain, and counts them. source has the student's records in the source.
// Those that a filter excludes are hidden there.
func (r carryRules) carryStudent(stored, source []dataplane.Event, counts *carriedOver) (kept []dataplane.Event) {
	keys, before := groupByAnswer(stored)
	_, now := groupByAnswer(source)
	expiredBefore := counts.expired
	for _, key := range keys {
		c := r.carryAnswer(before[key], now[key])
		r.filters.apply(c.expired)
		c.backed = r.inScope(c.backed)
		c.expired = r.inScope(c.expired)
		counts.add(c, now[key])
		if r.isTable || now[key].isOverwritten() {
			counts.addReplaced(before[key], now[key])
		}
		kept = append(kept, slices.Concat(c.backed, c.expired, c.markers)...)
	}
	if counts.expired > expiredBefore && len(source) == 0 {
		counts.vanished++
	}
	return kept
}

// storedMayWin reports whether a stored event that is newer than the source's events of its answer may come from an expired file.
// Otherwise the source's events win, whatever their revision.
func (r carryRules) storedMayWin(source answerRecords) bool {
	return r.mayHaveExpired && !source.isOverwritten()
}

// carryAnswer compares the stored events of an answer with the source's.
func (r carryRules) carryAnswer(stored, source answerRecords) (c carried) {
	c.markers = r.carryMarkers(stored.markers, source)
	if len(stored.records) == 0 {
		return c
	}
	first := stored.records[0]
	if _, isIdentified := first.AnswerKey(); !isIdentified { // each event is an answer, so only their numbers can be compared
		present := min(len(stored.records), len(source.records)+len(source.markers))
		c.backed = r.hideFiltered(stored.records[:present], source.records)
		c.expired = stored.records[present:]
		return c
	}
	switch {
	case r.isTable:
		return r.carryRow(c, stored.records, source)
	case len(source.records) == 0 && source.isOverwritten(): // the job excludes the answer's new form
		c.markers = append(c.markers, decision.NewMarker(&first, decision.Withdrawn))
	case len(source.records) == 0:
		c.expired = stored.records
		if r.movedRows[rowKeyOf(&first)] {
			makeOldest(c.expired) // the overwritten file's record takes the answer, whatever its revision
		}
	case r.hasRevisions && first.ID != "":
		return r.carryRevision(c, stored.records, source)
	default:
		c.backed = r.hideFiltered(stored.records, source.records)
	}
	return c
}

// carryMarkers keeps an answer's markers, unless the source is known to have the answer's current form.
func (r carryRules) carryMarkers(markers []dataplane.Event, source answerRecords) []dataplane.Event {
	return slices.DeleteFunc(markers, func(marker dataplane.Event) bool {
		if r.isTable {
			return slices.ContainsFunc(source.records, isVisible)
		}
		hasAnswer := len(source.records)+len(source.markers) > 0
		isReplaced := !r.storedMayWin(source) && hasAnswer
		return marker.State != decision.Moved && (isReplaced || !r.hasRevisions)
	})
}

// carryRow completes c for an answer from a table. A marker replaces the answer if its row has moved, or has changed and is excluded.
func (r carryRules) carryRow(c carried, stored []dataplane.Event, source answerRecords) carried {
	hasRow := len(source.records)+len(source.markers) > 0
	c.backed = r.hideFiltered(stored, source.records)
	switch {
	case !hasRow && r.movedRows[rowKeyOf(&stored[0])]:
		c.markers = []dataplane.Event{decision.NewMarker(&stored[0], decision.Moved)}
	case !hasRow:
		c.expired = stored
	case len(c.backed) == 0 && !slices.ContainsFunc(source.records, isVisible):
		c.markers = []dataplane.Event{decision.NewMarker(&stored[0], decision.Withdrawn)}
	}
	return c
}

// carryRevision completes c for an answer with revisions, of which the source has some records.
func (r carryRules) carryRevision(c carried, stored []dataplane.Event, source answerRecords) carried {
	revision := stored[0].Updated
	newest := newestRevision(source.records)
	mayWin := r.storedMayWin(source)
	if mayWin && decision.VersionOf(&stored[0]).Compare(newestVersion(newest)) > 0 {
		c.expired = stored
		return c
	}
	if revision == newest[0].Updated || revision == lake.OldestRevision {
		c.backed = r.hideFiltered(stored, newest)
	}
	if mayWin && revision == newest[0].Updated {
		c.expired = r.expiredSkills(stored, newest)
	}
	switch {
	case len(c.backed)+len(c.expired) > 0:
	case revision < newest[0].Updated && !slices.ContainsFunc(newest, isVisible):
		c.backed = stored // the source's marker withdraws it, as in an increment
	case source.isOverwritten() && !slices.ContainsFunc(newest, isVisible): // a filter excludes the answer's new form
		marker := decision.NewMarker(&stored[0], decision.Withdrawn)
		marker.Updated = newest[0].Updated // the new form must return without the filter
		c.markers = append(c.markers, marker)
	case mayWin && hasEarliestTime(stored[0], source.records):
		c.expired = []dataplane.Event{stored[0]}
		makeOldest(c.expired) // only the time counts
	}
	return c
}

func makeOldest(records []dataplane.Event) {
	for k := range records {
		records[k].Updated = lake.OldestRevision
		records[k].File = 0
	}
}

func newestVersion(records []dataplane.Event) decision.Version {
	newest := decision.VersionOf(&records[0])
	for k := range records {
		newest = newest.Newer(decision.VersionOf(&records[k]))
	}
	return newest
}

// newestRevision returns the records with the highest revision.
func newestRevision(records []dataplane.Event) (newest []dataplane.Event) {
	for _, e := range records {
		switch {
		case len(newest) == 0 || e.Updated > newest[0].Updated:
			newest = append(newest[:0], e)
		case e.Updated == newest[0].Updated:
			newest = append(newest, e)
		}
	}
	return newest
}

// expiredSkills returns the stored events whose skills the same revision in the source lacks. If that revision has a new skill, it
// was replaced, and nothing has expired. A skill is not new if a filter may have kept it from being stored.
func (r carryRules) expiredSkills(stored, source []dataplane.Event) []dataplane.Event {
	storedSkills := skillsOf(stored)
	isNew := func(e dataplane.Event) bool { return isVisible(e) && !slices.Contains(storedSkills, skillOf(e)) }
	if r.filters.isUnchanged && slices.ContainsFunc(source, isNew) {
		return nil
	}
	skills := skillsOf(source)
	return slices.DeleteFunc(slices.Clone(stored), func(e dataplane.Event) bool { return slices.Contains(skills, skillOf(e)) })
}

// hasEarliestTime reports whether a stored answer has its time from a record that the reread does not store.
func hasEarliestTime(stored dataplane.Event, source []dataplane.Event) bool {
	isAsEarly := func(e dataplane.Event) bool { return isVisible(e) && e.Time <= stored.Time }
	return slices.ContainsFunc(source, isVisible) && !slices.ContainsFunc(source, isAsEarly)
}

// hideFiltered returns the stored records that the source has unchanged, but that a filter now excludes. It hides them.
func (r carryRules) hideFiltered(stored, source []dataplane.Event) (hidden []dataplane.Event) {
	if !slices.ContainsFunc(source, isHidden) {
		return nil
	}
	unmatched := slices.Clone(source)
	for _, e := range stored {
		isSame := func(s dataplane.Event) bool { return isHidden(s) && skillOf(s) == skillOf(e) && s.Correct == e.Correct }
		k := slices.IndexFunc(unmatched, isSame)
		if k < 0 {
			continue
		}
		e.Updated = unmatched[k].Updated
		e.State = r.filters.hideExcluded(e.State, unmatched[k].State)
		hidden = append(hidden, e)
		unmatched = slices.Delete(unmatched, k, k+1)
	}
	return hidden
}

// inScope removes the records that are outside the time range, in place.
func (r carryRules) inScope(records []dataplane.Event) []dataplane.Event {
	return slices.DeleteFunc(records, func(e dataplane.Event) bool { return r.bounds.Excludes(e.Time) })
}

// add counts what remains of an answer.
func (counts *carriedOver) add(c carried, source answerRecords) {
	markers := decision.FindMarkers(slices.Concat(c.markers, source.markers))
	isShown := func(e dataplane.Event) bool { return isVisible(e) && !markers.Withdraws(&e) }
	shown := int64(0)
	for _, e := range c.expired {
		_, isIdentified := e.AnswerKey()
		if isShown(e) && (shown == 0 || !isIdentified) {
			shown++
			if e.ID != "" {
				counts.movable = append(counts.movable, e)
			}
		}
	}
	counts.expired += shown
	hasHidden := slices.ContainsFunc(c.backed, isHidden) || slices.ContainsFunc(c.expired, isHidden)
	counts.hasOmitted = counts.hasOmitted || hasHidden || len(c.markers) > 0
	if len(source.records) > 0 && shown == 0 { // a reproduction would read these records without the stored events
		sourceMarkers := decision.FindMarkers(source.markers)
		newest := newestVersion(source.records)
		revives := slices.ContainsFunc(source.records, func(e dataplane.Event) bool {
			isNewest := decision.VersionOf(&e).Compare(newest) == 0
			return isNewest && isVisible(e) && !sourceMarkers.Withdraws(&e) && (markers.Withdraws(&e) || len(c.expired) > 0)
		})
		counts.hasExpiredOmitted = counts.hasExpiredOmitted || revives
	}
}

// addReplaced counts how the source's current form of an answer differs from its stored form.
func (counts *carriedOver) addReplaced(stored, source answerRecords) {
	isInvisible := func(e dataplane.Event) bool { return !isVisible(e) }
	before := slices.DeleteFunc(slices.Clone(stored.records), isInvisible)
	now := slices.DeleteFunc(slices.Clone(source.records), isInvisible)
	if len(before) == 0 || len(now) == 0 {
		return
	}
	if _, isIdentified := before[0].AnswerKey(); isIdentified {
		counts.revisions.AddReplaced(before, now)
	}
	counts.repeated += int64(min(len(before), len(now)))
}

// groupByAnswer groups a student's events. keys has the order in which the answers occur.
func groupByAnswer(events []dataplane.Event) (keys []dataplane.AnswerKey, answers map[dataplane.AnswerKey]answerRecords) {
	answers = make(map[dataplane.AnswerKey]answerRecords, len(events))
	for _, e := range events {
		key := decision.MatchKey(&e)
		a, isKnown := answers[key]
		if !isKnown {
			keys = append(keys, key)
		}
		if decision.IsMarker(e.State) {
			a.markers = append(a.markers, e)
		} else {
			a.records = append(a.records, e)
		}
		answers[key] = a
	}
	return keys, answers
}

func isVisible(e dataplane.Event) bool { return e.State == decision.Visible }
func isHidden(e dataplane.Event) bool  { return decision.IsHidden(e.State) }
func skillOf(e dataplane.Event) string { return value.WithoutDecimals(e.Skill) }

func skillsOf(events []dataplane.Event) (skills []string) {
	for _, e := range events {
		skills = append(skills, skillOf(e))
	}
	return skills
}
