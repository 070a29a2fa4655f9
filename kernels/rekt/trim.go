package rekt

import "slices"

const (
	// noGeneration marks a cell that no Memory may modify in place.
	noGeneration = -1
	// maxUnknownSkills bounds the size of a Memory whose history keeps naming new skills. See Lane.Trim.
	maxUnknownSkills = 1000
)

// TrimInterval returns how many answers Lane.Trim removes at a time from a memory of the given capacity.
func TrimInterval(capacity int) int { return capacity / 2 }

// Trim removes the older half of m.Answers if m is full, and reports whether it did so. Call it before predicting and
// adding each answer. The size of m and the cost of an answer then do not grow with the history.
//
// The student's correction and the LSTM states still include the removed answers. Only the items without a remaining
// answer lose their state. So do such skills, if the model does not know them and m has more than 1,000 unknown skills.
func (l *Lane) Trim(m *Memory, capacity int) bool {
	removed := TrimInterval(capacity)
	if len(m.Answers) < 2*removed {
		return false
	}
	if m.items == nil {
		m.KeepItems()
		defer m.ForgetItems()
	}
	m.carryFrequentItems()
	m.carried = l.carryItems(m, removed)
	m.items.clear()
	// Clones share the answers, so they cannot be moved in place. The next answer moves them to a new array.
	m.Answers = slices.Clip(m.Answers[removed:])
	m.removed += removed
	m.trimSkills()
	return true
}

// carryItems returns the value of m.carried after the removal of the given number of answers.
func (l *Lane) carryItems(m *Memory, removed int) map[int64]*itemMemory {
	carried := map[int64]*itemMemory{}
	for id, of := range m.carried {
		if of.last >= m.removed+removed {
			carried[id] = of
		}
	}
	for k := range removed {
		id := m.Answers[k].Item
		if id != 0 && m.lastAnswerOn(id) >= removed && carried[id] == nil {
			carried[id] = l.itemState(m, id).share()
		}
	}
	return carried
}

// trimSkills drops the unknown skills without a remaining answer, if there are too many unknown skills.
func (m *Memory) trimSkills() {
	unknown := 0
	for k := range m.skills {
		if m.skills[k].skill < 0 {
			unknown++
		}
	}
	if unknown > maxUnknownSkills {
		m.unshareSkills()
		m.skills = slices.DeleteFunc(m.skills, func(s skillEntry) bool { return s.skill < 0 && s.last < m.removed })
	}
}
