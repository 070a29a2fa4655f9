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
	m.carried = l.carryItems(m, removed)
	clear(m.items)
	// Clones share the answers, so they cannot be moved in place.
	m.Answers = slices.Clone(m.Answers[removed:])
	m.trimSkills(removed)
	return true
}

// carryItems returns the value of m.carried after the removal of the given number of answers.
func (l *Lane) carryItems(m *Memory, removed int) map[int64]itemMemory {
	losesAnswers := make(map[int64]bool, removed)
	for _, a := range m.Answers[:removed] {
		losesAnswers[a.Item] = true
	}
	carried := map[int64]itemMemory{}
	remaining := m.Answers[removed:]
	for _, a := range remaining {
		if a.Item == 0 || !losesAnswers[a.Item] {
			continue
		}
		delete(losesAnswers, a.Item)
		state, ago := l.itemCell(m, a.Item)
		state.generation = noGeneration
		carried[a.Item] = itemMemory{last: len(remaining) - ago, cell: state}
	}
	return carried
}

// trimSkills updates the skills' states after the removal of the given number of answers.
func (m *Memory) trimSkills(removed int) {
	unknown := 0
	for k := range m.skills {
		m.skills[k].last -= removed
		if m.skills[k].skill < 0 {
			unknown++
		}
	}
	if unknown > maxUnknownSkills {
		m.skills = slices.DeleteFunc(m.skills, func(s skillMemory) bool { return s.skill < 0 && s.last < 0 })
	}
}
