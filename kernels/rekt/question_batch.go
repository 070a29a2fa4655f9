package rekt

import "unsafe"

// QuestionBatch predicts many questions at once, with the same bits as Lane.Predict. Add copies the states that a question reads,
// so the questions may come from different points of a history.
type QuestionBatch struct {
	l *Lane

	// One entry per head. A question has a second head if its floor is needed and depends on its item.
	heads           []batchedHead
	states          rows    // [2H]: h of the student and of the skill
	skills, items   []int32 // rows of the embeddings
	starts, rhythms []int32 // rows of weights.starts and weights.rhythm
	ends            []int32 // rows of weights.ends
	question, a     rows    // [H]: the embedding, and the hidden units
	eachA           []unsafe.Pointer
	active          []byte
	dots            []float32 // the logit without its bias

	// One entry per head that reads an item's LSTM.
	repeats          []int32
	itemState, itemA rows // see heads
}

type batchedHead struct {
	skillPause   int  // bucket of the pause on the skill
	floorFollows bool // the next head computes the floor
}

// NewQuestionBatch returns an empty batch for at most limit questions, which computes on a lane.
func NewQuestionBatch(l *Lane, limit int) *QuestionBatch {
	h := l.p.e.shape.Hidden
	n := 2 * limit
	b := &QuestionBatch{l: l, states: rows{width: 2 * h}, active: make([]byte, n*h/8), dots: make([]float32, n)}
	b.states.grow(n)
	for _, r := range []*rows{&b.question, &b.a, &b.itemState, &b.itemA} {
		r.width = h
		r.grow(n)
	}
	for _, v := range []*[]int32{&b.skills, &b.items, &b.starts, &b.rhythms, &b.ends} {
		*v = make([]int32, n)
	}
	b.eachA = b.a.pointers(nil)
	l.t.growOrder(n)
	return b
}

// Clear removes all questions.
func (b *QuestionBatch) Clear() {
	b.heads = b.heads[:0]
	b.repeats = b.repeats[:0]
}

// Add adds a question on the current state of m, and returns the question's handle.
func (b *QuestionBatch) Add(m *Memory, q *Answer) int {
	var in headInput
	b.l.findHeadInput(m, q, &in)
	n := b.addHead(q, &in)
	if b.l.p.e.shape.Floor && b.ends[n] > 0 && q.Item != 0 {
		b.heads[n].floorFollows = true
		b.addHead(q, &headInput{})
	}
	return n
}

// AddLastSkill adds two questions on the skill of m's last answer, at the time of that answer and without an item. The second
// question is planned. It returns their handles.
func (b *QuestionBatch) AddLastSkill(m *Memory) (unplanned, planned int) {
	last := &m.Answers[len(m.Answers)-1]
	q := Answer{Skill: last.Skill, Asked: last.Answered}
	var in headInput
	b.l.findHeadInput(m, &q, &in)
	unplanned = b.addHead(&q, &in)
	if in.pauses[skill] < shortPause { // without times, planning changes nothing
		return unplanned, unplanned
	}
	in.pauses[student] = longPause
	in.pauses[skill] = longPause
	return unplanned, b.addHead(&q, &in)
}

func (b *QuestionBatch) addHead(q *Answer, in *headInput) int {
	h := b.a.width
	n := len(b.heads)
	b.heads = append(b.heads, batchedHead{skillPause: in.pauses[skill]})
	b.skills[n] = int32(b.l.p.skillIndex(q.Skill))
	b.items[n] = int32(max(q.Item, 0))
	b.starts[n] = int32(in.bySkill*itemGaps + in.byItem)
	b.rhythms[n] = int32(in.pauses.rhythm())
	b.ends[n] = int32(in.pauses.forgotten())
	row := b.states.at(n)
	if len(in.states[skill]) == 0 {
		clear(row)
	}
	copy(row, in.states[student])
	copy(row[h:], in.states[skill])
	if len(in.states[item]) > 0 {
		copy(b.itemState.at(len(b.repeats)), in.states[item])
		b.repeats = append(b.repeats, int32(n))
	}
	return n
}

// Compute runs the heads. Call it after the last Add, and before the logits are read.
func (b *QuestionBatch) Compute() {
	n := len(b.heads)
	if n == 0 {
		return
	}
	t := b.l.t
	w := &t.e.w
	h := b.a.width
	a := b.a.by(t.order)
	rhythms := t.zeroRows()
	if t.e.shape.Clocks != NoClock {
		rhythms = w.rhythm.by(b.rhythms)
	}
	t.sumRows(n, a, w.starts.by(b.starts), rhythms, t.zeroRows())
	t.multiply(n, b.states, w.join.rows(t.e.tiles, 0, 2*h), b.eachA, b.a)
	b.joinItems()
	t.sumRows(n, b.question.by(t.order), b.l.p.skills.by(b.skills), rows{h, w.params.ei}.by(b.items), t.zeroRows())
	t.multiply(n, b.question, b.l.p.join[streams], b.eachA, b.a)
	t.relu(b.a.data[:n*h], b.active)
	outputs := w.ends.by(b.ends)
	if t.e.shape.Floor {
		outputs = rows{0, w.params.w}.by(t.order)
	}
	t.dotRows(n, a, outputs, b.dots)
}

// joinItems adds the terms of the items' LSTMs to b.a.
func (b *QuestionBatch) joinItems() {
	n := len(b.repeats)
	if n == 0 {
		return
	}
	t := b.l.t
	t.starts = resize(t.starts, n)
	gather(t.starts, b.eachA, b.repeats)
	t.multiply(n, b.itemState, b.l.p.join[item], t.starts, b.itemA)
	t.copyRows(n, b.a.by(b.repeats), b.itemA.by(t.order))
}

// Logit returns the logit of a question with a student's correction, which may be 0. See Memory.Correction.
func (b *QuestionBatch) Logit(handle int, correction float32) float32 {
	e := b.l.p.e
	z := b.dots[handle] + e.w.params.b[0]
	if !e.shape.Floor || b.ends[handle] == 0 {
		return z + correction
	}
	forgotten := b.l.forgotten(b.a.at(handle), int(b.ends[handle]), b.heads[handle].skillPause)
	logit, _ := logitTerms{z, b.floor(handle), forgotten}.corrected(correction)
	return logit
}

// LogitAfter is like Logit for a planned question of AddLastSkill, but postpones it by a pause in milliseconds. answered is the time
// of the last answer. The hidden units of such a question do not depend on the pause.
func (b *QuestionBatch) LogitAfter(handle int, correction float32, answered, pause int64) float32 {
	length := b.l.pause(answered, &Answer{Asked: answered + pause, Planned: true})
	if length <= longPause {
		return b.Logit(handle, correction)
	}
	var terms logitTerms
	terms.z, terms.forgotten = b.l.logit(b.a.at(handle), &pauseBuckets{student: length, skill: length})
	if terms.forgotten != 0 {
		terms.floor = b.floor(handle)
	}
	logit, _ := terms.corrected(correction)
	return logit
}

// floor returns the logit of a question for a new student.
func (b *QuestionBatch) floor(handle int) float32 {
	if b.heads[handle].floorFollows {
		return b.Logit(handle+1, 0)
	}
	return b.l.p.floors[b.skills[handle]]
}
