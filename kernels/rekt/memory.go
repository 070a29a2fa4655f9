package rekt

import (
	"slices"
	"unsafe"
)

// Memory is a student's knowledge state: a history of answers, and the LSTM states computed from them. The zero value
// has no answers.
type Memory struct {
	Answers      []Answer
	removed      int // number of answers that Lane.Trim has removed, which is the position of Answers[0]
	generation   int // a clone's generation is one more than its parent's; see cell
	student      cell
	skills       []skillEntry  // in order of first answer
	sharesSkills bool          // skills must be copied before it is modified
	items        *itemCache    // see KeepItems
	errors       studentErrors // see Observe
	// carried has earlier states of the items that cannot be recomputed from Answers (see Lane.Trim), or only slowly (see
	// carryFrequentItems). Clones share the map and its values, so they are never modified.
	carried map[int64]*itemMemory
}

// end returns the position of the next answer.
func (m *Memory) end() int { return m.removed + len(m.Answers) }

// Clear removes all answers, and keeps the allocated memory and the effect of KeepItems. m must have no clone that is still in use.
func (m *Memory) Clear() {
	if m.items != nil {
		m.items.clear()
	}
	*m = Memory{Answers: m.Answers[:0], skills: m.skills[:0], sharesSkills: m.sharesSkills, items: m.items}
}

// cell is the state of an LSTM after an answer. Clones of a Memory share their cells, so a Memory may modify a cell in
// place only if their generations are equal. Otherwise it must make a copy.
type cell struct {
	generation int
	units      []float32 // h, then c; nil before the first answer
}

func (s cell) h() []float32 { return s.units[:len(s.units)/2] }

// skillEntry is a practised skill.
type skillEntry struct {
	skill int64
	*skillMemory
}

// skillMemory is the state of a skill's LSTM. It is shared together with its cell.
type skillMemory struct {
	last     int   // position of the last answer on the skill
	answered int64 // time of that answer
	cell     cell
}

// Clone returns a copy of m. Adding answers to the copy does not change m.
func (m *Memory) Clone() *Memory {
	clone := *m
	clone.Answers = slices.Clip(m.Answers)
	clone.generation++
	clone.sharesSkills = true
	clone.items = nil
	return &clone
}

// Frozen returns a read-only snapshot of m, which is unaffected by answers added to m later.
func (m *Memory) Frozen() *Memory {
	m.carryFrequentItems()
	f := m.Clone()
	m.generation++ // f shares the cells, so m must copy them before writing
	m.sharesSkills = true
	return f
}

// Bytes returns the approximate size of m in bytes.
func (m *Memory) Bytes() int { return m.BytesBeyond(&Memory{}) }

// BytesBeyond is like Bytes, but omits the memory that m shares with a later state of the same student.
func (m *Memory) BytesBeyond(later *Memory) int {
	const mapEntry = 28 // at the mean load of a map
	units := 4 * len(m.student.units)
	n := int(unsafe.Sizeof(*m)) + units + cap(m.skills)*int(unsafe.Sizeof(skillEntry{}))
	if unsafe.SliceData(m.Answers) != unsafe.SliceData(later.Answers) {
		n += cap(m.Answers) * int(unsafe.Sizeof(Answer{}))
	}
	for k, entry := range m.skills {
		if k >= len(later.skills) || later.skills[k] != entry {
			n += units + int(unsafe.Sizeof(skillMemory{}))
		}
	}
	if len(later.Answers) > 0 && m.removed == later.removed && len(m.carried) == len(later.carried) {
		return n // without a trim or a reset, the map is usually shared
	}
	n += len(m.carried) * mapEntry
	for id, of := range m.carried {
		if later.carried[id] != of {
			n += units + int(unsafe.Sizeof(*of))
		}
	}
	return n
}

// findSkill returns a skill's index in m.skills, or -1 if m has no answer on it.
func (m *Memory) findSkill(skill int64) int {
	for k := range m.skills {
		if m.skills[k].skill == skill {
			return k
		}
	}
	return -1
}

// record appends an answer, and returns the state of its skill, which the caller must advance. k is the result of findSkill.
func (m *Memory) record(a *Answer, k int) *cell {
	m.unshareSkills()
	if k < 0 {
		k = len(m.skills)
		m.skills = append(m.skills, skillEntry{a.Skill, &skillMemory{}})
	} else if of := &m.skills[k]; of.cell.generation != m.generation {
		of.skillMemory = new(*of.skillMemory)
	}
	of := m.skills[k]
	of.last = m.end()
	of.answered = a.Answered
	m.Answers = append(m.Answers, *a)
	return &of.cell
}

func (m *Memory) unshareSkills() {
	if m.sharesSkills {
		m.skills = append(make([]skillEntry, 0, len(m.skills)+1), m.skills...)
		m.sharesSkills = false
	}
}
