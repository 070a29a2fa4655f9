package join

import (
	"math"
	"slices"
	"strings"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Durations in microseconds.
const (
	// tolerance is how far the times of one answer may differ between an export and the attempt log.
	tolerance = int64(5 * time.Minute / time.Microsecond)
	// longestDay is the length of a day on which daylight saving time ends.
	longestDay = int64(25 * time.Hour / time.Microsecond)
)

// matcher holds the state of one call of Join. It identifies an exported answer by its first row.
type matcher struct {
	Export
	attempts []Attempt

	ids        idIndex
	answerOf   []int  // by row
	taken      []bool // by answer: it has matched an attempt
	dropped    []bool // by answer: an attempt has replaced or cancelled it
	replaced   []int  // by attempt; see Result.Replaced
	superseded []int  // by attempt; see Result.Superseded
	matched    []bool // by attempt: it has matched an answer
	matches    int
}

func newMatcher(x Export, attempts []Attempt) *matcher {
	ids := indexIDs(x.Rows)
	return &matcher{
		Export:     x,
		attempts:   attempts,
		ids:        ids,
		answerOf:   groupRows(x.Rows, &ids),
		taken:      make([]bool, len(x.Rows)),
		dropped:    make([]bool, len(x.Rows)),
		replaced:   slices.Repeat([]int{None}, len(attempts)),
		superseded: slices.Repeat([]int{None}, len(attempts)),
		matched:    make([]bool, len(attempts)),
	}
}

// groupRows returns, for each row, the first row of its answer.
func groupRows(rows []dataplane.Event, ids *idIndex) []int {
	answerOf := make([]int, len(rows))
	firstRows := make(map[dataplane.AnswerKey]int, len(rows)-len(ids.first))
	for k := range rows {
		answerOf[k] = k
		key, ok := rows[k].AnswerKey()
		if !ok || ids.isUnique[k] {
			continue
		}
		if first, seen := firstRows[key]; seen {
			answerOf[k] = first
		} else {
			firstRows[key] = k
		}
	}
	return answerOf
}

// canMatch reports whether a row's answer is still unmatched, and agrees with an attempt in skill and outcome.
func (m *matcher) canMatch(row int, a *Attempt) bool {
	answer := m.answerOf[row]
	if m.taken[answer] {
		return false
	}
	if !a.Correction && m.Rows[answer].Correct != a.Correct {
		return false
	}
	return isSameSkill(m.Rows[row].Skill, a.Skill)
}

// isSameSkill reports whether two skills are equal, or one is a combination that includes the other.
func isSameSkill(a, b string) bool {
	if isSameID(a, b) {
		return true
	}
	if !strings.Contains(a, dataplane.SkillsBetween) && !strings.Contains(b, dataplane.SkillsBetween) {
		return false
	}
	return includesSkills(a, b) || includesSkills(b, a)
}

func includesSkills(whole, part string) bool {
	skills := strings.Split(whole, dataplane.SkillsBetween)
	for skill := range strings.SplitSeq(part, dataplane.SkillsBetween) {
		if !slices.ContainsFunc(skills, func(other string) bool { return isSameID(other, skill) }) {
			return false
		}
	}
	return true
}

// matchIDs lets each attempt replace the exported answer with its ID.
func (m *matcher) matchIDs() {
	for k := range m.attempts {
		a := &m.attempts[k]
		for _, id := range m.ids.spellingsOf(a) {
			if answer := m.findAnswer(id, a); answer != None {
				m.replaced[k] = answer
				m.drop(answer, k)
				break
			}
		}
	}
}

// findAnswer returns the answer with an ID that an attempt can replace, or None. If one ID covers several
// questions, it prefers the answer to the attempt's item.
func (m *matcher) findAnswer(id string, a *Attempt) int {
	found := None
	for row := m.ids.firstRow(id); row != None; row = m.ids.next[row] {
		if !m.canMatch(row, a) {
			continue
		}
		if isSameID(m.Rows[row].Item, a.Item) {
			return m.answerOf[row]
		}
		if found == None {
			found = m.answerOf[row]
		}
	}
	return found
}

// pair records that an answer and an attempt are the same, so that neither matches again.
func (m *matcher) pair(answer, attempt int) {
	m.taken[answer] = true
	m.matched[attempt] = true
	m.matches++
}

// drop pairs an answer with an attempt, and removes the answer.
func (m *matcher) drop(answer, attempt int) {
	m.pair(answer, attempt)
	m.dropped[answer] = true
}

// matchRegrades pairs each attempt without a match with the exported answer that is the same except for its outcome or skills.
func (m *matcher) matchRegrades() {
	for k := range m.attempts {
		if m.matched[k] {
			continue
		}
		a := &m.attempts[k]
		switch answer := m.findRegraded(a); {
		case answer == None:
		case a.Correction:
			m.replaced[k] = answer
			m.drop(answer, k)
		default:
			m.superseded[k] = answer
			m.pair(answer, k)
		}
	}
}

// findRegraded returns the unmatched answer with an attempt's ID and question whose time is near, or None.
func (m *matcher) findRegraded(a *Attempt) int {
	if !value.IsPlausibleDate(a.Time) {
		return None
	}
	for _, id := range m.ids.spellingsOf(a) {
		for row := m.ids.firstRow(id); row != None; row = m.ids.next[row] {
			e := &m.Rows[row]
			if !m.taken[m.answerOf[row]] && isSameQuestion(e, a) && m.distance(e, a) <= tolerance {
				return m.answerOf[row]
			}
		}
	}
	return None
}

// isSameQuestion compares the items of an answer and an attempt, or their skills if either has no item.
func isSameQuestion(e *dataplane.Event, a *Attempt) bool {
	if e.Item == "" || a.Item == "" {
		return isSameSkill(e.Skill, a.Skill)
	}
	return isSameID(e.Item, a.Item)
}

// distance returns the time between an exported answer and an attempt, in microseconds.
func (x Export) distance(e *dataplane.Event, a *Attempt) int64 {
	return max(e.Time-a.Time, a.Time-x.endOf(e.Time), 0)
}

// matchTimes lets each attempt without a match cancel the nearest exported answer. Corrections choose last, because
// they accept either outcome and could take the only match of another attempt.
func (m *matcher) matchTimes() {
	for _, corrections := range []bool{false, true} {
		for k := range m.attempts {
			a := &m.attempts[k]
			if m.matched[k] || a.Correction != corrections {
				continue
			}
			if answer := m.findNearest(a); answer != None {
				m.drop(answer, k)
			}
		}
	}
}

// findNearest returns the exported answer that an attempt cancels, or None. Among equally near answers it prefers the
// attempt's outcome, and then the latest answer, because attempts begin where an export ends.
func (m *matcher) findNearest(a *Attempt) int {
	if !value.IsPlausibleDate(a.Time) {
		return None
	}
	from, _ := slices.BinarySearchFunc(m.Rows, a.Time-tolerance-longestDay, compareTime)
	to, _ := slices.BinarySearchFunc(m.Rows, a.Time+tolerance+1, compareTime)
	found := None
	lowest := int64(math.MaxInt64)
	for row := from; row < to; row++ {
		e := &m.Rows[row]
		distance := m.distance(e, a)
		if distance > tolerance || !isSameItem(e.Item, a.Item) || !m.canMatch(row, a) {
			continue
		}
		cost := 2 * distance
		if e.Correct != a.Correct {
			cost++
		}
		if cost <= lowest {
			found = m.answerOf[row]
			lowest = cost
		}
	}
	return found
}

func compareTime(e dataplane.Event, at int64) int {
	if e.Time < at {
		return -1
	}
	return 1
}

// isSameItem reports whether two items can be the same. Without an item, the skill alone identifies the question.
func isSameItem(a, b string) bool { return a == "" || b == "" || isSameID(a, b) }

func isSameID(a, b string) bool { return a == b || value.ID(a) == value.ID(b) }

// endOf returns the latest time at which an answer with the given exported time was given. Midnight stands for the
// whole day.
func (x Export) endOf(at int64) int64 {
	const quarterHour = int64(15 * time.Minute / time.Microsecond) // every zone's offset is a multiple of it
	if at%quarterHour != 0 || !value.IsPlausibleDate(at) {
		return at
	}
	year, month, day := time.UnixMicro(at).In(x.Zone).Date()
	if time.Date(year, month, day, 0, 0, 0, 0, x.Zone).UnixMicro() != at {
		return at
	}
	return time.Date(year, month, day+1, 0, 0, 0, 0, x.Zone).UnixMicro() - 1
}

// countUndecided returns the value of Result.Undecided.
func (m *matcher) countUndecided() (count int) {
	first := slices.Index(m.matched, false)
	if first < 0 {
		return 0
	}
	for row := range m.Rows {
		e := &m.Rows[row]
		if m.answerOf[row] != row || m.taken[row] {
			continue
		}
		isUnidentified := !value.IsPlausibleDate(e.Time) && e.ID == ""
		if isUnidentified || m.endOf(e.Time) >= m.attempts[first].Time {
			count++
		}
	}
	return count
}
