package lake

import (
	"cmp"
	"math"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/table/value"
)

// OldestRevision is the Event.Updated of an answer that was stored without its revision. Every record replaces such an answer.
const OldestRevision = math.MinInt64

// RevisionCounts says what the newest revisions have done to the revisions before them.
type RevisionCounts struct {
	Replaced int64 // events that were dropped for a newer or an equal event
	Changed  int64 // answers that have other skills or another outcome
	Retagged int64 // answers that have other skills
	Narrowed int64 // answers that have lost skills and gained none; see HasFewerSkills
	// Immediate counts the retagged answers whose student has no other record between the two revisions.
	Immediate int64
	// Retried counts the answers whose newest revision has another outcome and a later time, as a second try has.
	Retried int64
	Ties    TieCounts
}

func (c *RevisionCounts) add(o RevisionCounts) {
	c.Replaced += o.Replaced
	c.Changed += o.Changed
	c.Retagged += o.Retagged
	c.Narrowed += o.Narrowed
	c.Immediate += o.Immediate
	c.Retried += o.Retried
	c.Ties.StaleSkills += o.Ties.StaleSkills
	c.Ties.Unordered += o.Ties.Unordered
}

// AddReplaced counts an answer whose records a reread has replaced. Neither list may be empty.
func (c *RevisionCounts) AddReplaced(before, now []dataplane.Event) {
	skillsOf := func(records []dataplane.Event) (skills []string) {
		for k := range records {
			skills = append(skills, value.WithoutDecimals(records[k].Skill))
		}
		slices.Sort(skills)
		return slices.Compact(skills)
	}
	c.Retried += int64(boolToBit(isSecondTry(&before[0], &now[0])))
	if before[0].Correct != now[0].Correct || !slices.Equal(skillsOf(before), skillsOf(now)) {
		c.Changed++
	}
}

func isSecondTry(before, now *dataplane.Event) bool {
	return now.Correct != before.Correct && now.Time > before.Time
}

// keepNewestRevisions implements Events.Revises for a student's events, which must be in canonical order. The result is in that
// order too, and reuses the memory of rows.
func (m *recordMerger) keepNewestRevisions(rows []arrivedEvent, bySubmission bool) []arrivedEvent {
	m.sole.fill(len(rows), func(k int) *dataplane.Event { return &rows[k].Event })
	var shared []arrivedEvent // the events that may share their answer with another event
	m.updates = m.updates[:0]
	kept := rows[:0]
	for k := range rows {
		m.updates = append(m.updates, rows[k].Updated)
		if rows[k].ID == "" || m.sole.isSole(k) {
			kept = append(kept, rows[k])
		} else {
			shared = append(shared, rows[k])
		}
	}
	if len(shared) == 0 {
		return rows
	}
	slices.Sort(m.updates)
	slices.SortStableFunc(shared, func(a, b arrivedEvent) int { return compareAnswers(&a, &b) })
	isSameAnswer := func(a, b *arrivedEvent) bool { return compareAnswers(a, b) == 0 }
	revised := shared[:0]
	eachRun(shared, isSameAnswer, func(records []arrivedEvent) { revised = append(revised, m.reviseWithMarkers(records)...) })
	kept = insertByTime(kept, revised)
	sortEvents(kept, bySubmission)
	return kept
}

// compareAnswers orders events by ID and item. The items 12 and 12.0 are equal, so the result does not depend on Events.JoinNumbers.
func compareAnswers(a, b *arrivedEvent) int {
	if order := cmp.Compare(a.ID, b.ID); order != 0 {
		return order
	}
	return cmp.Compare(value.WithoutDecimals(a.Item), value.WithoutDecimals(b.Item))
}

// insertByTime adds events to rows, which are sorted by time. It reorders added.
func insertByTime(rows, added []arrivedEvent) []arrivedEvent {
	slices.SortFunc(added, func(a, b arrivedEvent) int { return cmp.Compare(a.Time, b.Time) })
	unmoved := len(rows)
	rows = append(rows, added...)
	for k := range slices.Backward(added) {
		for ; unmoved > 0 && rows[unmoved-1].Time > added[k].Time; unmoved-- {
			rows[unmoved+k] = rows[unmoved-1]
		}
		rows[unmoved+k] = added[k]
	}
	return rows
}

// reviseWithMarkers is like reviseAnswer for events that may be markers. A marker remains only if it is newer than all records.
// The withdrawn records then remain too, because a later revision would keep their time.
func (m *recordMerger) reviseWithMarkers(events []arrivedEvent) []arrivedEvent {
	isMarker := func(e arrivedEvent) bool { return decision.IsMarker(e.State) }
	if !slices.ContainsFunc(events, isMarker) {
		return m.reviseAnswer(events)
	}
	markers := slices.DeleteFunc(slices.Clone(events), func(e arrivedEvent) bool { return !isMarker(e) })
	records := slices.DeleteFunc(events, isMarker)
	if len(records) == 0 {
		return append(records, mergeMarkers(markers))
	}
	isUnordered := slices.ContainsFunc(markers, func(e arrivedEvent) bool { return isUnorderedExclusion(&e, records) })
	records = m.reviseAnswer(records)
	markers = slices.DeleteFunc(markers, func(e arrivedEvent) bool { return !withdrawsRevision(&e, records) })
	if len(markers) == 0 {
		m.Revisions.Ties.Unordered += int64(boolToBit(isUnordered))
		return records
	}
	marker := mergeMarkers(markers)
	marker.Time = records[0].Time
	if marker.State == decision.Moved { // the records belong to an erased student
		records = records[:0]
	}
	return append(records, marker)
}

// mergeMarkers returns the first of an answer's markers, with the highest version and state of all.
func mergeMarkers(markers []arrivedEvent) arrivedEvent {
	merged := markers[0]
	for k := range markers {
		newest := decision.VersionOf(&merged.Event).Newer(decision.VersionOf(&markers[k].Event))
		merged.Updated = newest.Updated
		merged.File = newest.File
		merged.State = max(merged.State, markers[k].State)
	}
	return merged
}

// reviseAnswer returns the newest revision of an answer, with one event for each skill, at the place of the answer's earliest
// record. records must be in canonical order, and are overwritten.
func (m *recordMerger) reviseAnswer(records []arrivedEvent) []arrivedEvent {
	time, order := records[0].Time, records[0].Order
	slices.SortFunc(records, func(a, b arrivedEvent) int {
		if order := cmp.Or(cmp.Compare(b.Updated, a.Updated), cmp.Compare(a.Skill, b.Skill), cmp.Compare(a.State, b.State)); order != 0 {
			return order
		}
		return m.compareReads(&b, &a)
	})
	newest, older := cutRevision(records)
	if len(older) > 0 {
		m.countChange(newest, older)
	}
	m.joinFiles(newest)
	newest = slices.CompactFunc(newest, func(a, b arrivedEvent) bool { return a.Skill == b.Skill })
	for k := range newest {
		newest[k].Time = time
		newest[k].Order = order
	}
	m.Revisions.Replaced += int64(len(records) - len(newest))
	return newest
}

// cutRevision splits records after the last record that has the first record's Updated.
func cutRevision(records []arrivedEvent) (first, rest []arrivedEvent) {
	end := 1
	for end < len(records) && records[end].Updated == records[0].Updated {
		end++
	}
	return records[:end], records[end:]
}

// countChange compares an answer's newest revision with the stored revision, or else with the oldest revision.
func (m *recordMerger) countChange(newest, older []arrivedEvent) {
	isStored := func(e arrivedEvent) bool { return e.isStored() }
	if slices.ContainsFunc(newest, isStored) {
		return // only outdated records have arrived
	}
	before, rest := cutRevision(older)
	for len(rest) > 0 && !slices.ContainsFunc(before, isStored) {
		before, rest = cutRevision(rest)
	}
	if isSecondTry(&before[0].Event, &newest[0].Event) {
		m.Revisions.Retried++
	}
	skills, oldSkills := skillsOf(newest), skillsOf(before)
	if slices.Equal(skills, oldSkills) {
		m.Revisions.Changed += int64(boolToBit(newest[0].Correct != before[0].Correct))
		return
	}
	m.Revisions.Changed++
	m.Revisions.Retagged++
	if before[0].Updated <= 0 {
		return // an unknown revision may combine the skills of several revisions
	}
	first, _ := slices.BinarySearch(m.updates, before[0].Updated)
	next := first + len(newest) + len(older) - len(rest) // where another answer's record would be
	isImmediate := next < len(m.updates) && m.updates[next] > newest[0].Updated
	if isImmediate {
		m.Revisions.Immediate++
	}
	if isImmediate && decision.AreSecondsApart(before[0].Updated, newest[0].Updated) {
		oldSkills = append(oldSkills, skills...) // the records are probably the rows of one revision
	}
	if HasFewerSkills(skills, oldSkills) {
		m.Revisions.Narrowed++
	}
}

// skillsOf returns the distinct skills of records that are sorted by skill.
func skillsOf(records []arrivedEvent) (skills []string) {
	for k := range records {
		skills = append(skills, records[k].Skill)
	}
	return slices.Compact(skills)
}

// HasFewerSkills reports whether an answer has lost some of its old skills, and gained none.
func HasFewerSkills(skills, old []string) bool {
	hasGained := slices.ContainsFunc(skills, func(skill string) bool { return !slices.Contains(old, skill) })
	hasLost := slices.ContainsFunc(old, func(skill string) bool { return !slices.Contains(skills, skill) })
	return hasLost && !hasGained
}
