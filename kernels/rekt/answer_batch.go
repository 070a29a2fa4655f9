package rekt

import "unsafe"

// AnswerBatch adds answers to a memory with the same result as Lane.Add, but computes their input terms in one product.
type AnswerBatch struct {
	l       *Lane
	answers []Answer

	skills, items, outcomes []int32    // rows of the embeddings
	x                       rows       // [answers][H]
	terms                   [item]rows // [answers][4H], for the student's and the skill's LSTM
}

// NewAnswerBatch returns an empty batch that computes on a lane.
func NewAnswerBatch(l *Lane) *AnswerBatch {
	h := l.p.e.shape.Hidden
	return &AnswerBatch{l: l, x: rows{width: h}, terms: [item]rows{{width: 4 * h}, {width: 4 * h}}}
}

// Load replaces the batch's answers. There must be at least one.
func (b *AnswerBatch) Load(answers []Answer) {
	t := b.l.t
	w := &t.e.w
	h := b.x.width
	n := len(answers)
	b.answers = append(b.answers[:0], answers...)
	b.embed()
	t.starts = resize(t.starts, n)
	for stream := range b.terms {
		bias := unsafe.Pointer(&w.params.lstm[stream][2*h*4*h])
		for k := range t.starts {
			t.starts[k] = bias
		}
		b.terms[stream].grow(n)
		t.multiply(n, b.x, w.lstm[stream].x, t.starts, b.terms[stream])
	}
}

// embed computes b.x.
func (b *AnswerBatch) embed() {
	t := b.l.t
	p := &t.e.w.params
	h := b.x.width
	n := len(b.answers)
	b.skills = resize(b.skills, n)
	b.items = resize(b.items, n)
	b.outcomes = resize(b.outcomes, n)
	for k := range b.answers {
		a := &b.answers[k]
		b.skills[k] = int32(b.l.p.skillIndex(a.Skill))
		b.items[k] = int32(max(a.Item, 0))
		outcome := int32(0)
		if a.Right {
			outcome = 1
		}
		b.outcomes[k] = outcome
	}
	b.x.grow(n)
	t.growOrder(n)
	t.sumRows(n, b.x.by(t.order), b.l.p.skills.by(b.skills), rows{h, p.ei}.by(b.items), rows{h, p.a}.by(b.outcomes))
}

// Add adds answer k of the batch to m. Each answer can be added only once.
func (b *AnswerBatch) Add(m *Memory, k int) {
	l := b.l
	a := &b.answers[k]
	ofSkill := m.record(a, l.findSkill(m, a.Skill))
	studentTerm := b.terms[student].at(k)
	skillTerm := b.terms[skill].at(k)
	// The two steps are independent, so alternating between them lets the CPU overlap their latencies.
	l.addRecurrentTerm(student, studentTerm, &m.student, studentTerm)
	l.addRecurrentTerm(skill, skillTerm, ofSkill, skillTerm)
	l.activate(m, studentTerm, &m.student)
	l.activate(m, skillTerm, ofSkill)
}
