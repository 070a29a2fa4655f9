package serve

import (
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"cohort/dataplane/table/value"
	"cohort/worker/verdict"
)

// moves is how many of the answers that moved a mastery are kept.
const moves = 3

// mastery is what a student has shown of a skill. It begins as P(correct) of the skill just before his
// first answer on it. A right answer may only raise it and a wrong one only lower it: it follows
// P(correct) after each answer where that agrees, and stays where it is otherwise.
type mastery struct {
	skill int64
	name  string // of a skill that the model does not know
	p     float32
	moved [moves]move // the last answers that moved it, the oldest first; unused ones are zero, and come first
	// text has p and moved as fields of a wire.Mastery, see encodeMasteries. Every reply has them, and an answer changes those of
	// one skill only.
	text string
	last uint64 // position of the last answer on the skill in the student's log

	verdict verdict.Verdict // unused if the model makes no promise
	said    bool            // the skill was mastered just after the last answer on it
	earned  bool            // the skill was mastered after an answer, and all later answers on it were correct
}

// move is an answer that moved a mastery.
type move struct {
	at uint64  // position in the student's log
	by float32 // never 0, but for an unused move
}

// bytes returns how many bytes a mastery takes.
func (m *mastery) bytes() int { return int(unsafe.Sizeof(*m)) + len(m.name) + len(m.text) }

// add adds an answer at a position in the student's log, after which the skill has P(correct) p.
func (m *mastery) add(at uint64, right bool, p float32) {
	m.last = at
	if right == (p > m.p) && p != m.p {
		copy(m.moved[:], m.moved[1:])
		m.moved[moves-1] = move{at, p - m.p}
		m.p, m.text = p, ""
	}
}

// encodeMasteries sets the text of the masteries that have none. It does not write to the others.
func encodeMasteries(all []mastery) {
	var room [128]byte
	for k := range all {
		m := &all[k]
		if m.text != "" {
			continue
		}
		b, open := appendP(append(room[:0], `"p":`...), m.p), `,"moved":[`
		for _, v := range m.moved {
			if v.by != 0 {
				b = strconv.AppendUint(append(append(b, open...), `{"at":`...), v.at, 10)
				b = append(appendP(append(b, `,"by":`...), v.by), '}')
				open = ","
			}
		}
		if open == "," {
			b = append(b, ']')
		}
		m.text = string(b)
	}
}

// selectMasteries returns questions.masteries for the names of a request. Whether 12.0 is another name of skill 12 depends on all
// skills that a student has met, see value.Vocabulary: where such a name occurs, all are wanted.
func (m *model) selectMasteries(names []string) func([]mastery) []mastery {
	hasDecimals := func(name string) bool { return strings.Contains(name, ".0") }
	if names == nil || slices.ContainsFunc(names, hasDecimals) {
		return nil
	}
	wanted := make(map[string]bool, len(names))
	for _, name := range names {
		wanted[name] = true
	}
	return func(all []mastery) (some []mastery) {
		for k := 0; k < len(all) && len(wanted) > 0; k++ {
			name := all[k].name
			if all[k].skill >= 0 {
				name = m.skills[all[k].skill]
			}
			if name = value.Name(name); hasDecimals(name) {
				return all
			}
			if wanted[name] {
				some = append(some, all[k])
			}
		}
		return some
	}
}
