package mastery

import (
	"strconv"
	"unsafe"
)

// maxMoves is how many recent changes a Skill keeps of its mastery level.
const maxMoves = 3

// Skill is a student's mastery level on one skill. The level starts as P(correct) just before the student's first
// answer on the skill. After each answer it becomes the new P(correct), except that a correct answer never lowers it
// and a wrong answer never raises it.
type Skill struct {
	Skill int64
	Name  string // set only if the model does not know the skill
	P     float32
	moved [maxMoves]move // the latest changes of P, oldest first; unused elements are zero and come first
	// Text caches the JSON of the fields "p" and "moved" of a wire.Mastery (see Encode). Every response includes the
	// text of all skills, but an answer changes only one skill.
	Text string
	Last uint64 // position of the last answer on the skill in the student's log

	Verdict Verdict
}

// move is a change of a mastery level that an answer caused.
type move struct {
	at uint64  // position in the student's log
	by float32 // size of the change; 0 only in an unused move
}

// Bytes returns the memory usage of the skill in bytes.
func (m *Skill) Bytes() int { return int(unsafe.Sizeof(*m)) + len(m.Name) + len(m.Text) }

// Add adds the answer at the given position in the student's log. p is the skill's P(correct) after that answer.
func (m *Skill) Add(at uint64, correct bool, p float32) {
	m.Last = at
	if correct == (p > m.P) && p != m.P {
		copy(m.moved[:], m.moved[1:])
		m.moved[maxMoves-1] = move{at, p - m.P}
		m.P = p
		m.Text = ""
	}
}

// Encode sets Text for each skill whose Text is empty. It does not write to the other skills.
func Encode(all []Skill) {
	var room [128]byte
	for k := range all {
		m := &all[k]
		if m.Text != "" {
			continue
		}
		b := strconv.AppendFloat(append(room[:0], `"p":`...), float64(m.P), 'g', -1, 32)
		open := `,"moved":[`
		for _, v := range m.moved {
			if v.by != 0 {
				b = strconv.AppendUint(append(append(b, open...), `{"at":`...), v.at, 10)
				b = append(strconv.AppendFloat(append(b, `,"by":`...), float64(v.by), 'g', -1, 32), '}')
				open = ","
			}
		}
		if open == "," {
			b = append(b, ']')
		}
		m.Text = string(b)
	}
}
