package rekt

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// Answer is a student's answer, in the form that the model takes as input.
type Answer struct {
	Skill int64 // row of Es, or a distinct negative id for each skill that the model does not know
	Item  int64 // row of Ei (positive), 0 for no item, or a distinct negative id for each item without an embedding
	// Times in milliseconds, for models with clocks. 0 means unknown.
	Asked, Answered int64
	Right           bool
	// Planned marks a question whose Asked time is a future or hypothetical date. Pauses under an hour then all count
	// as bucket longPause, so that a later date never gets a higher probability than an earlier date.
	Planned bool
}

// Predictor holds a model's weights for prediction. It is read-only: any number of lanes may use it at
// the same time. Predictions have the same bits as those of Engine.Logits.
type Predictor struct {
	e         *Engine
	join      [streams + 1]matrix // Wo, split into the blocks that multiply each stream's h and the question embedding
	questions rows                // per skill, Es + Ei[0]: the embedding of a question without an item
	unknown   []float32           // the mean row of Es, for skills that the model does not know
	floors    []float32           // only with Shape.Floor: per skill, a new student's logit for a question without an item
}

// NewPredictor returns a predictor for the weights p, which the caller must not modify afterwards. An empty path means
// the fastest.
func NewPredictor(p *kernels.Params, path vector.Path) (*Predictor, error) {
	e, err := New(p.Shape, Options{Path: path})
	if err != nil {
		return nil, err
	}
	defer e.Close() //nolint:errcheck // a single-threaded engine has nothing to stop
	if err := e.Load(p); err != nil {
		return nil, err
	}
	h := p.Shape.Hidden
	r := &Predictor{e: e, questions: rows{width: h}, unknown: make([]float32, h)}
	for k := range r.join {
		r.join[k] = e.w.joinOf(e.tiles, k)
	}
	for u := range h {
		sum := 0.0
		for s := range p.Shape.Skills {
			sum += float64(e.w.params.es[s*h+u])
		}
		r.unknown[u] = float32(sum / float64(p.Shape.Skills))
	}
	r.questions.grow(p.Shape.Skills)
	t := newThread(e)
	for s := range p.Shape.Skills {
		t.sum(r.questions.at(s), e.w.params.es[s*h:], e.w.params.ei)
	}
	if p.Shape.Floor {
		floors := make([]float32, p.Shape.Skills)
		NewLane(r).AskAll(&Memory{}, floors)
		r.floors = floors
	}
	return r, nil
}

// Skills returns the number of skills.
func (p *Predictor) Skills() int { return p.e.shape.Skills }

// Path returns the path in use.
func (p *Predictor) Path() vector.Path { return p.e.path }

// skillRow returns a skill's row of Es.
func (p *Predictor) skillRow(skill int64) []float32 {
	if skill < 0 {
		return p.unknown
	}
	return p.e.w.params.es[int(skill)*p.e.shape.Hidden:]
}

// itemRow returns an item's row of Ei.
func (p *Predictor) itemRow(item int64) []float32 {
	return p.e.w.params.ei[int(max(item, 0))*p.e.shape.Hidden:]
}

// Memory is a student's knowledge state: a history of answers, and the LSTM states computed from them. The zero value
// has no answers.
type Memory struct {
	Answers    []Answer
	generation int // a clone's generation is one more than its parent's; see cell
	student    cell
	skills     []skillMemory        // in order of first answer
	items      map[int64]itemMemory // see KeepItems
	errors     studentErrors        // see Observe
	// carried has the states, as of the last Lane.Trim, of the items that cannot be recomputed from Answers. Clones share
	// the map, so it is never modified.
	carried map[int64]itemMemory
}

// itemMemory is the state of an item's LSTM.
type itemMemory struct {
	last int // index of the last answer on the item
	cell cell
	// pending is true if cell does not include the last answer yet. Most items are never asked again, so Add leaves that
	// step to the next question or answer on the item.
	pending bool
}

// KeepItems makes m cache the state of each item that is asked, until ForgetItems is called. Otherwise that state is
// recomputed from the answers each time, which takes quadratic time for many answers on one item.
func (m *Memory) KeepItems() { m.items = map[int64]itemMemory{} }

// ForgetItems drops the cache that KeepItems enabled.
func (m *Memory) ForgetItems() { m.items = nil }

// Clear removes all answers, and keeps the allocated memory and the effect of KeepItems. m must have no clone that is still in use.
func (m *Memory) Clear() {
	clear(m.items)
	*m = Memory{Answers: m.Answers[:0], skills: m.skills[:0], items: m.items}
}

// cell is the state of an LSTM after an answer. Clones of a Memory share their cells, so a Memory may modify a cell in
// place only if their generations are equal. Otherwise it must make a copy.
type cell struct {
	generation int
	units      []float32 // h, then c; nil before the first answer
}

func (s cell) h() []float32 { return s.units[:len(s.units)/2] }

func (s cell) c() []float32 { return s.units[len(s.units)/2:] }

// skillMemory is the state of a skill's LSTM.
type skillMemory struct {
	skill    int64
	last     int   // index of the last answer on the skill; negative if Lane.Trim has removed that answer
	answered int64 // time of that answer
	cell     cell
}

// Clone returns a copy of m. Adding answers to the copy does not change m.
func (m *Memory) Clone() *Memory {
	n := len(m.Answers)
	return &Memory{
		Answers: m.Answers[:n:n], generation: m.generation + 1, student: m.student, errors: m.errors, carried: m.carried,
		skills: append(make([]skillMemory, 0, len(m.skills)+1), m.skills...),
	}
}

// Frozen returns a read-only snapshot of m, which is unaffected by answers added to m later.
func (m *Memory) Frozen() *Memory {
	f := m.Clone()
	m.generation++ // f shares the cells, so m must copy them before writing
	return f
}

// Bytes returns the approximate size of m in bytes.
func (m *Memory) Bytes() int {
	n := 128 + int(unsafe.Sizeof(Answer{}))*cap(m.Answers)
	return n + (1+len(m.skills)+len(m.carried))*(4*len(m.student.units)+int(unsafe.Sizeof(skillMemory{})))
}

// skillState returns the state of a skill, or nil if m has no answer on it.
func (m *Memory) skillState(skill int64) *skillMemory {
	for k := range m.skills {
		if m.skills[k].skill == skill {
			return &m.skills[k]
		}
	}
	return nil
}

// Lane computes predictions. It is not safe for concurrent use.
type Lane struct {
	p         *Predictor
	t         *thread
	x         rows      // [1][H]
	joined    rows      // [1][4H]: input of the head
	a         rows      // [1][H]: hidden units of the head
	gates, tc []float32 // scratch outputs of an LSTM step
	c         []float32 // copy of the previous c
	start     []float32 // initial value of the head's hidden units for one question
	sigmoids  vector.Sigmoids
	inputs    *inputCache // nil without CacheInputs

	defaultForgotten [pauseRows + forgetRows]float32 // see SetDefaultForgetting

	// Buffers for AskAllAt.
	heads, met, begins rows
	metStates          rows           // h of the LSTM of each skill that the student has practised
	keep               []byte         // a bit for each unit of heads
	none               []float32      // all zeros: the h of a student without answers
	asked              []pauseBuckets // per skill, the pauses before its question
	starts             []unsafe.Pointer
	initKeys           []headInitKey // the distinct keys; several skills may share one
	metBegun           []int         // for each entry of Memory.skills, its index in initKeys
}

// headInitKey holds what determines the initial value of a head's hidden units: the gap since the last answer on the
// skill, and the pauses.
type headInitKey struct {
	gap int
	pauseBuckets
}

// NewLane returns a lane that predicts with p.
func NewLane(p *Predictor) *Lane {
	h := p.e.shape.Hidden
	l := &Lane{
		p: p, t: newThread(p.e), x: rows{width: h}, joined: rows{width: 4 * h}, a: rows{width: h},
		gates: make([]float32, 4*h), tc: make([]float32, h), c: make([]float32, h),
		heads: rows{width: h}, met: rows{width: h}, begins: rows{width: h}, none: make([]float32, h),
		metStates: rows{width: h}, keep: make([]byte, p.Skills()*h/8), start: make([]float32, h),
	}
	l.x.grow(1)
	l.heads.grow(max(p.Skills(), skillGaps))
	l.joined.grow(1)
	l.a.grow(1)
	return l
}

// step advances the LSTM of stream k by answer a, and returns the new state. If m owns the old state (see cell), it is
// updated in place.
func (l *Lane) step(m *Memory, k int, a Answer, before cell) cell {
	t := l.t
	h := l.p.e.shape.Hidden
	after := before
	if before.units == nil || before.generation != m.generation {
		after = cell{m.generation, make([]float32, 2*h)}
	}
	input := l.inputTerm(k, a)
	t.forwards = vector.ForwardArgs{
		Z: &input[0], Stride: 4 * h, N: h, Gates: &l.gates[0], C: &after.c()[0], Tc: &l.tc[0], H: &after.h()[0],
	}
	if before.units != nil {
		t.starts = append(t.starts[:0], unsafe.Pointer(&input[0]))
		t.multiply(1, rows{h, before.h()}, l.p.e.w.lstm[k].h, t.starts, rows{4 * h, l.gates})
		t.forwards.Z = &l.gates[0]
		copy(l.c, before.c()) // before and after may be the same
		t.forwards.Before = &l.c[0]
	}
	l.p.e.tiles.ops.Forward(&t.forwards)
	return after
}

// Add adds an answer to m and updates its states.
func (l *Lane) Add(m *Memory, a Answer) {
	n := len(m.Answers)
	m.Answers = append(m.Answers, a)
	m.student = l.step(m, student, a, m.student)
	if of := m.skillState(a.Skill); of != nil {
		of.last = n
		of.answered = a.Answered
		of.cell = l.step(m, skill, a, of.cell)
	} else {
		m.skills = append(m.skills, skillMemory{a.Skill, n, a.Answered, l.step(m, skill, a, cell{})})
	}
	if of, kept := m.items[a.Item]; kept {
		m.items[a.Item] = itemMemory{last: n, cell: l.caughtUp(m, of).cell, pending: true}
	}
}

// caughtUp returns an item's state with its pending answer, if it has one. The result must replace the cached state.
func (l *Lane) caughtUp(m *Memory, of itemMemory) itemMemory {
	if !of.pending {
		return of
	}
	return itemMemory{last: of.last, cell: l.step(m, item, m.Answers[of.last], of.cell)}
}

// itemCell returns the state of an item's LSTM and the gap since the last answer on the item. It returns zero values if
// there is no such answer. Unless m caches items, it recomputes the state from the item's answers, which are usually
// few.
func (l *Lane) itemCell(m *Memory, id int64) (c cell, ago int) {
	of, kept := m.items[id]
	if of.pending {
		of = l.caughtUp(m, of)
		m.items[id] = of
	}
	if !kept {
		of = l.recomputeItem(m, id)
		if m.items != nil {
			m.items[id] = of
		}
	}
	if of.cell.units == nil {
		return cell{}, 0
	}
	return of.cell, len(m.Answers) - of.last
}

// recomputeItem computes the state of an item's LSTM from m.carried and m.Answers.
func (l *Lane) recomputeItem(m *Memory, id int64) itemMemory {
	from := 0
	of, isCarried := m.carried[id]
	if isCarried {
		from = of.last + 1
	}
	answers := m.Answers[from:]
	for k := range answers {
		if answers[k].Item == id {
			of = itemMemory{last: from + k, cell: l.step(m, item, answers[k], of.cell)}
		}
	}
	return of
}

// pause returns the bucket of the pause between the time of an answer and the question q.
func (l *Lane) pause(answered int64, q Answer) int {
	clocks := l.p.e.shape.Clocks
	if clocks == NoClock {
		return noPause
	}
	length := pauseLength(clocks, answered, q.Asked)
	if q.Planned && length != unknownPause {
		return max(length, longPause)
	}
	return length
}

// begin returns the address of the initial value of the head's hidden units. bySkill and byItem are rows of the gap
// tables, and w holds the pauses. The first argument is scratch space of H entries, which may hold the result.
func (l *Lane) begin(room []float32, bySkill, byItem int, w pauseBuckets) unsafe.Pointer {
	start := l.p.e.w.starts.at(bySkill*itemGaps + byItem)
	if l.p.e.shape.Clocks == NoClock {
		return unsafe.Pointer(&start[0])
	}
	l.t.sum(room, start, l.p.e.w.rhythm.at(w.rhythm()))
	return unsafe.Pointer(&room[0])
}

// Ask returns the logit of the question q, ignoring q.Right. An item of 0 asks by skill alone.
func (l *Lane) Ask(m *Memory, q Answer) float32 {
	logit, _ := l.Predict(m, q)
	return logit
}

// Predict is like Ask, and also returns the logit without the student's correction (see Memory.Observe).
func (l *Lane) Predict(m *Memory, q Answer) (logit, uncorrected float32) {
	t := l.t
	h := l.p.e.shape.Hidden
	in := l.joined.at(0)
	clear(in)
	copy(in, m.student.h())
	bySkill := 0
	byItem := unknownItem
	w := pauseBuckets{}
	if n := len(m.Answers); n > 0 {
		w[student] = l.pause(m.Answers[n-1].Answered, q)
	}
	if of := m.skillState(q.Skill); of != nil {
		copy(in[h:], of.cell.h())
		bySkill = gapRow(len(m.Answers) - of.last)
		w[skill] = l.pause(of.answered, q)
	}
	if q.Item != 0 {
		c, ago := l.itemCell(m, q.Item)
		byItem = gapRow(ago)
		if c.units != nil {
			copy(in[2*h:], c.h())
			w[item] = l.pause(m.Answers[len(m.Answers)-ago].Answered, q)
		}
	}
	t.sum(in[3*h:], l.p.skillRow(q.Skill), l.p.itemRow(q.Item))
	t.starts = append(t.starts[:0], l.begin(l.start, bySkill, byItem, w))
	t.multiply(1, l.joined, l.p.e.w.join, t.starts, l.a)
	t.relu(l.a.at(0), l.keep)
	var terms logitTerms
	terms.z, terms.forgotten = l.logit(l.a.at(0), w)
	if terms.forgotten != 0 {
		terms.floor = l.floor(q)
	}
	return terms.corrected(m.errors.correction)
}

// floor returns the logit of a question for a new student.
func (l *Lane) floor(q Answer) float32 {
	if q.Item == 0 && q.Skill >= 0 {
		return l.p.floors[q.Skill]
	}
	return l.Ask(&Memory{}, q)
}

// logit returns the logit for the ReLU output r after the pauses w. With Shape.Floor, the logit does not include
// forgetting yet, and the caller passes both results to fade. Otherwise the second result is 0.
func (l *Lane) logit(r []float32, w pauseBuckets) (z, forgotten float32) {
	e := l.p.e
	row := w.forgotten()
	if !e.shape.Floor {
		return e.tiles.ops.Dot(r, e.w.ends.at(row)) + e.w.params.b[0], 0
	}
	if row > 0 {
		forgotten = l.defaultForgotten[w[skill]] - e.tiles.ops.Dot(r, e.w.ends.at(row))
	}
	return e.tiles.ops.Dot(r, e.w.params.w) + e.w.params.b[0], forgotten
}

// Sigmoids replaces each logit with its sigmoid, bit-identical to kernels.Sigmoid.
func (l *Lane) Sigmoids(z []float32) { l.sigmoids.Apply(l.p.e.tiles.ops, z) }

// AskAll sets logits[s] to the logit of a question on skill s, for every skill. The question has no item and no time.
func (l *Lane) AskAll(m *Memory, logits []float32) { l.AskAllAt(m, Answer{}, logits) }

// AskAllAt is like AskAll, but uses the time in q. Terms that several skills share are computed only once.
func (l *Lane) AskAllAt(m *Memory, q Answer, logits []float32) {
	t := l.t
	p := l.p
	h := l.p.e.shape.Hidden
	before := pauseBuckets{} // the pauses for any skill that has no answer in m
	if n := len(m.Answers); n > 0 {
		before[student] = l.pause(m.Answers[n-1].Answered, q)
	}
	l.initKeys = append(l.initKeys[:0], headInitKey{0, before})
	l.metBegun = slices.Grow(l.metBegun[:0], len(m.skills))[:len(m.skills)]
	for k := range m.skills {
		of := headInitKey{gapRow(len(m.Answers) - m.skills[k].last), before}
		of.pauseBuckets[skill] = l.pause(m.skills[k].answered, q)
		l.metBegun[k] = slices.Index(l.initKeys, of)
		if l.metBegun[k] < 0 {
			l.metBegun[k] = len(l.initKeys)
			l.initKeys = append(l.initKeys, of)
		}
	}
	own := l.none
	if m.student.units != nil {
		own = m.student.h()
	}
	l.begins.grow(2 * len(l.initKeys)) // the first half receives the product below, and the second half is scratch space for l.begin
	t.starts = t.starts[:0]
	for k, of := range l.initKeys {
		t.starts = append(t.starts, l.begin(l.begins.at(len(l.initKeys)+k), of.gap, unknownItem, of.pauseBuckets))
	}
	t.multiply(len(l.initKeys), rows{0, own}, p.join[student], t.starts, l.begins)

	l.asked = slices.Grow(l.asked[:0], p.Skills())[:p.Skills()]
	l.starts = slices.Grow(l.starts[:0], p.Skills())[:p.Skills()]
	for s := range l.starts {
		l.starts[s] = unsafe.Pointer(&l.begins.at(0)[0])
		l.asked[s] = before
	}
	l.met.grow(len(m.skills))
	l.metStates.grow(len(m.skills))
	t.starts = t.starts[:0]
	for k := range m.skills {
		of := &m.skills[k]
		row := len(t.starts)
		if of.skill < 0 {
			continue
		}
		copy(l.metStates.at(row), of.cell.h())
		t.starts = append(t.starts, unsafe.Pointer(&l.begins.at(l.metBegun[k])[0]))
		l.asked[of.skill] = l.initKeys[l.metBegun[k]].pauseBuckets
		l.starts[of.skill] = unsafe.Pointer(&l.met.at(row)[0])
	}
	t.multiply(len(t.starts), l.metStates, p.join[skill], t.starts, l.met)
	t.multiply(p.Skills(), p.questions, p.join[streams], l.starts, l.heads)
	t.relu(l.heads.data[:p.Skills()*h], l.keep)
	for s := range logits {
		z, forgotten := l.logit(l.heads.at(s), l.asked[s])
		if forgotten == 0 {
			logits[s] = z + m.errors.correction
			continue
		}
		faded, _, _ := fade(z, p.floors[s], forgotten)
		logits[s] = correctFaded(faded, z, p.floors[s], m.errors.correction)
	}
}

// gapRow returns the row of Ts or Ti for a gap. A gap of 0 means that there is no earlier answer.
func gapRow(ago int) int { return int(gaps[min(ago, len(gaps)-1)]) }
