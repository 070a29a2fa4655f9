package extract

import (
	"cmp"
	"maps"
	"slices"
)

// model is the reference for the manual's rules on stored answers. It keeps every row that a pipeline has read, and derives the
// answers from all of them at once.
type model struct {
	idUnique *bool
	excludes func(row) bool // the job's filter
	bySkill  bool           // the filter is on the skill column

	stored   map[row]bool
	excluded map[row]bool // rows that the job has excluded when it read them
}

type answerID struct{ student, id, item string }

// modelAnswer has the rows of one answer.
type modelAnswer struct {
	answerID
	newest         map[string]row // by skill, the stored rows with the highest revision; empty if the answer is withdrawn
	time, revision int64
	file           int // the last file with that revision
}

// isOlderThan reports whether a row replaces the answer. On equal revisions, the later file does.
func (a *modelAnswer) isOlderThan(revision int64, file int) bool {
	return cmp.Or(cmp.Compare(a.revision, revision), cmp.Compare(a.file, file)) < 0
}

func newModel() *model {
	return &model{excludes: func(row) bool { return false }, stored: map[row]bool{}, excluded: map[row]bool{}}
}

func (m *model) read(rows []row) {
	for _, r := range rows {
		switch {
		case m.excludes(r) && (m.bySkill || m.hasStored(r)): // such a filter withdraws nothing on an equal revision
			r.file = 0
			m.excluded[r] = true
		case m.excludes(r) || r.grade == halfCredit:
			m.excluded[r] = true
		default:
			m.stored[r] = true
		}
	}
}

// hasStored reports whether an earlier file has supplied the same revision of a row's answer.
func (m *model) hasStored(r row) bool {
	for stored := range m.stored {
		if stored.answerID() == r.answerID() && stored.revision == r.revision {
			return true
		}
	}
	return false
}

func (r row) answerID() answerID { return answerID{r.student, r.id, r.item} }

// overwrite removes the rows that a snapshot with the same name replaces. An unchanged row that the filter hides stays. overwrite
// precedes the reading of the snapshot.
func (m *model) overwrite(rows []row) {
	isExported := map[answerID]bool{}
	isHidden := map[row]bool{}
	for _, r := range rows {
		isExported[r.answerID()] = true
		r.file = 0
		isHidden[r] = m.excludes(r)
	}
	maps.DeleteFunc(m.stored, func(r row, _ bool) bool {
		r.file = 0
		return isExported[r.answerID()] && !isHidden[r]
	})
	for _, old := range slices.Collect(maps.Keys(m.stored)) {
		hasMoved := !isExported[old.answerID()] && slices.ContainsFunc(rows, func(r row) bool { return r.id == old.id && r.time == old.time })
		if hasMoved && m.isUnique() { // the snapshot's row wins, whatever its revision
			delete(m.stored, old)
			maps.DeleteFunc(m.excluded, func(r row, _ bool) bool { return r.answerID() == old.answerID() })
			old.revision = 0
			m.stored[old] = true
		}
	}
}

func (m *model) isUnique() bool { return m.idUnique != nil && *m.idUnique }

// answers returns every answer of which a row was read. The newest row decides, and the earliest stored row gives the time.
func (m *model) answers() []*modelAnswer {
	all := map[answerID]*modelAnswer{}
	hasStored := map[answerID]bool{}
	for r := range m.stored {
		key := r.answerID()
		hasStored[key] = true
		a := all[key]
		if a == nil {
			a = &modelAnswer{answerID: key, time: r.time, newest: map[string]row{}}
			all[key] = a
		}
		a.time = min(a.time, r.time)
		if r.revision > a.revision {
			a.newest = map[string]row{}
			a.revision = r.revision
			a.file = 0
		}
		if r.revision == a.revision && r.file >= a.newest[r.skill].file {
			a.newest[r.skill] = r
			a.file = max(a.file, r.file)
		}
	}
	for r := range m.excluded {
		key := r.answerID()
		a := all[key]
		if a == nil {
			a = &modelAnswer{answerID: key, time: r.time}
			all[key] = a
		}
		if !hasStored[key] {
			a.time = min(a.time, r.time)
		}
		if a.isOlderThan(r.revision, r.file) {
			a.newest = nil
			a.revision = r.revision
			a.file = r.file
		}
	}
	return slices.Collect(maps.Values(all))
}

// moves returns the answer that has taken the place of each moved answer.
func (m *model) moves(all []*modelAnswer) map[*modelAnswer]*modelAnswer {
	isUnique := m.isUnique()
	successors := map[*modelAnswer]*modelAnswer{}
	for _, a := range all {
		newest := a
		for _, other := range all {
			mayReplace := other.id == a.id && other.time == a.time && (isUnique || other.revision > a.revision)
			if mayReplace && newest.isOlderThan(other.revision, other.file) {
				newest = other
			}
		}
		if newest != a && len(a.newest) > 0 {
			successors[a] = newest
		}
	}
	switch {
	case isUnique:
		return successors
	case m.idUnique != nil || !idsLookUnique(all):
		return nil
	}
	merges := maps.Clone(successors)
	maps.DeleteFunc(merges, func(a, successor *modelAnswer) bool {
		staysBehind := func(own *modelAnswer) bool {
			isAnswer := own.student == a.student && len(own.newest) > 0
			return isAnswer && (successors[own] == nil || successors[own].student != successor.student)
		}
		return successor.student == a.student || slices.ContainsFunc(all, staysBehind)
	})
	return merges
}

// idsLookUnique reports whether students share an ID only for the same item and time, and two students have an ID of their own.
func idsLookUnique(all []*modelAnswer) bool {
	soleOwners := map[string]bool{}
	for _, a := range all {
		isShared, differs := false, false
		for _, other := range all {
			if other.id == a.id {
				isShared = isShared || other.student != a.student
				differs = differs || other.item != a.item || other.time != a.time
			}
		}
		if isShared && differs {
			return false
		}
		if !isShared {
			soleOwners[a.student] = true
		}
	}
	return len(soleOwners) >= 2
}

// erase removes a student's rows. The answers that had moved to the student stay withdrawn.
func (m *model) erase(student string) {
	for a, successor := range m.moves(m.answers()) {
		if successor.student == student {
			marker := row{student: a.student, id: a.id, item: a.item, time: a.time, revision: successor.revision, file: successor.file}
			m.excluded[marker] = true
		}
	}
	isErased := func(r row, _ bool) bool { return r.student == student }
	maps.DeleteFunc(m.stored, isErased)
	maps.DeleteFunc(m.excluded, isErased)
}

// events describes the events of the dataset, in sorted order.
func (m *model) events() (events []string) {
	all := m.answers()
	moves := m.moves(all)
	for _, a := range all {
		for _, r := range a.newest {
			if moves[a] == nil && !m.excludes(r) {
				events = append(events, describeEvent(r.student, r.item, r.skill, r.grade == "1", a.time))
			}
		}
	}
	slices.Sort(events)
	return events
}
