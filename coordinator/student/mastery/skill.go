package mastery

import (
	"strconv"
	"strings"
	"unsafe"
)

// maxMoves is how many recent changes a Skill keeps of its mastery level.
const maxMoves = 3

// Skill is a student's mastery level on one skill. The level starts as P(correct) just before the student's first
// answer on the skill. After each answer it becomes the new P(correct), except that a correct answer never lowers it
// and a wrong answer never raises it. A retry does not move it.
type Skill struct {
	Skill int64
	Name  string // set only if the model does not know the skill
	P     float32
	moved [maxMoves]move // the latest changes of P, oldest first; unused elements are zero and come first
	// Text caches the JSON of the fields "p" and "moved" of a wire.Mastery (see Encode). Every response includes the
	// text of all skills, but an answer changes only one skill.
	Text string
	// Last and Answered are the position in the student's log and the time, in Unix milliseconds, of the last answer on the
	// skill, which may be a retry. Only models that read pauses set them.
	Last     uint64
	Answered int64

	Verdict Verdict
}

// move is a change of a mastery level that an answer caused.
type move struct {
	at uint64  // position in the student's log
	by float32 // size of the change; 0 only in an unused move
}

// NewSkill returns a skill without answers. It copies the name, so that a cached skill does not retain a whole request.
func NewSkill(skill int64, name string) *Skill {
	return &Skill{Skill: skill, Name: strings.Clone(name)}
}

// Bytes returns the memory usage of the skill and of a pointer to it, in bytes.
func (m *Skill) Bytes() int {
	allocated := func(size int) int { return (size + 15) &^ 15 }
	return int(unsafe.Sizeof(m)) + allocated(int(unsafe.Sizeof(*m))) + allocated(len(m.Name)) + allocated(len(m.Text))
}

// Add adds the answer at the given position in the student's log. p is the skill's P(correct) after that answer. The
// level moves to p only if a correct answer raises it or a wrong answer lowers it.
func (m *Skill) Add(at uint64, correct bool, p float32) {
	rises := p > m.P
	if p == m.P || rises != correct {
		return // the level moves only in the direction of the answer
	}
	copy(m.moved[:], m.moved[1:]) // drop the oldest move
	m.moved[maxMoves-1] = move{at: at, by: p - m.P}
	m.P = p
	m.Text = "" // makes Encode rebuild the cached JSON
}

// Encode sets Text for each skill whose Text is empty. It does not write to the other skills.
func Encode(skills []*Skill) {
	var buffer [128]byte
	for _, skill := range skills {
		if skill.Text == "" {
			skill.Text = string(skill.appendJSON(buffer[:0]))
		}
	}
}

// appendJSON appends the JSON fields "p" and, if the level has moved, "moved".
func (m *Skill) appendJSON(b []byte) []byte {
	b = append(b, `"p":`...)
	b = strconv.AppendFloat(b, float64(m.P), 'g', -1, 32)

	hasMoves := false
	for _, change := range m.moved {
		if change.by == 0 {
			continue
		}
		if hasMoves {
			b = append(b, ',')
		} else {
			b = append(b, `,"moved":[`...)
		}
		hasMoves = true
		b = append(b, `{"at":`...)
		b = strconv.AppendUint(b, change.at, 10)
		b = append(b, `,"by":`...)
		b = strconv.AppendFloat(b, float64(change.by), 'g', -1, 32)
		b = append(b, '}')
	}
	if hasMoves {
		b = append(b, ']')
	}
	return b
}
