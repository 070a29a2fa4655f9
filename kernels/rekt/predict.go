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
	skills    rows                // Es, followed by its mean row, which is for skills that the model does not know
	floors    []float32           // only with Shape.Floor: per row of skills, a new student's logit for a question without an item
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
	r := &Predictor{e: e, questions: rows{width: h}, skills: rows{width: h}}
	r.skills.grow(p.Shape.Skills + 1)
	copy(r.skills.data, e.w.params.es)
	for k := range r.join {
		r.join[k] = e.w.joinOf(e.tiles, k)
	}
	for u := range h {
		sum := 0.0
		for s := range p.Shape.Skills {
			sum += float64(e.w.params.es[s*h+u])
		}
		r.skills.at(p.Shape.Skills)[u] = float32(sum / float64(p.Shape.Skills))
	}
	r.questions.grow(p.Shape.Skills)
	t := newThread(e)
	for s := range p.Shape.Skills {
		t.sum(r.questions.at(s), e.w.params.es[s*h:], e.w.params.ei)
	}
	if p.Shape.Floor {
		floors := make([]float32, p.Shape.Skills)
		l := NewLane(r)
		l.AskAll(&Memory{}, floors)
		floors = append(floors, l.Ask(&Memory{}, Answer{Skill: -1}))
		r.floors = floors
	}
	return r, nil
}

// Skills returns the number of skills.
func (p *Predictor) Skills() int { return p.e.shape.Skills }

// Path returns the path in use.
func (p *Predictor) Path() vector.Path { return p.e.path }

// skillIndex returns a skill's index in p.skills and p.floors.
func (p *Predictor) skillIndex(skill int64) int {
	if skill < 0 {
		return p.Skills()
	}
	return int(skill)
}

// skillRow returns a skill's embedding.
func (p *Predictor) skillRow(skill int64) []float32 { return p.skills.at(p.skillIndex(skill)) }

// itemRow returns an item's row of Ei.
func (p *Predictor) itemRow(item int64) []float32 {
	return p.e.w.params.ei[int(max(item, 0))*p.e.shape.Hidden:]
}

// Lane computes predictions. It is not safe for concurrent use.
type Lane struct {
	p          *Predictor
	t          *thread
	x          rows      // [1][H]
	joined     rows      // [1][4H]: input of the head
	a          rows      // [1][H]: hidden units of the head
	gates, tc  []float32 // scratch outputs of an LSTM step
	start      []float32 // initial value of the head's hidden units for one question
	sigmoids   vector.Sigmoids
	inputs     *inputCache // nil without CacheInputs
	repeats    []int       // scratch space of itemState
	skillHints [1024]int32 // see findSkill

	defaultForgotten [pauseRows + forgetRows]float32 // see SetDefaultForgetting

	// Buffers for AskAllAt.
	heads, met, begins rows
	metStates          rows           // h of the LSTM of each skill that the student has practised
	keep               []byte         // a bit for each unit of heads
	none               []float32      // all zeros: the h of a student without answers
	asked              []pauseBuckets // per skill, the pauses before its question
	starts             []unsafe.Pointer
	ends               []int32 // per skill, its row of weights.ends
	dots               []float32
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
		gates: make([]float32, 4*h), tc: make([]float32, h),
		heads: rows{width: h}, met: rows{width: h}, begins: rows{width: h}, none: make([]float32, h),
		metStates: rows{width: h}, keep: make([]byte, p.Skills()*h/8), start: make([]float32, h),
	}
	l.x.grow(1)
	l.heads.grow(max(p.Skills(), skillGaps))
	l.joined.grow(1)
	l.a.grow(1)
	return l
}

// step advances the LSTM of stream k by answer a.
func (l *Lane) step(m *Memory, k int, a Answer, state *cell) {
	l.activate(m, l.addRecurrentTerm(k, l.inputTerm(k, a), state, l.gates), state)
}

// addRecurrentTerm returns the pre-activations of a step of stream k, given its input term. It may store them in room.
func (l *Lane) addRecurrentTerm(k int, input []float32, state *cell, room []float32) []float32 {
	if state.units == nil {
		return input
	}
	t := l.t
	t.starts = append(t.starts[:0], unsafe.Pointer(&input[0]))
	t.multiply(1, rows{0, state.units}, l.p.e.w.lstm[k].h, t.starts, rows{0, room})
	return room
}

// activate completes a step with the pre-activations z. It updates the state's units in place if m owns them (see cell).
func (l *Lane) activate(m *Memory, z []float32, state *cell) {
	h := l.p.e.shape.Hidden
	p := &l.t.forwards
	*p = vector.ForwardArgs{}
	if state.units != nil {
		p.Before = &state.units[h]
	}
	if state.units == nil || state.generation != m.generation {
		*state = cell{m.generation, make([]float32, 2*h)}
	}
	p.Z = &z[0]
	p.Stride = 4 * h
	p.N = h
	p.Gates = &l.gates[0]
	p.Tc = &l.tc[0]
	p.H = &state.units[0]
	p.C = &state.units[h]
	l.p.e.tiles.ops.Forward(p)
}

// Add adds an answer to m and updates its states. Most items are never asked again, so the step of the item's LSTM is left to
// the next question on the item.
func (l *Lane) Add(m *Memory, a Answer) {
	ofSkill := m.record(&a, l.findSkill(m, a.Skill))
	l.step(m, student, a, &m.student)
	l.step(m, skill, a, ofSkill)
}

// findSkill is like m.findSkill, but first tries the index at which the lane last found the skill, in any memory.
func (l *Lane) findSkill(m *Memory, id int64) int {
	hint := &l.skillHints[uint64(id)%uint64(len(l.skillHints))]
	if uint(*hint) >= uint(len(m.skills)) || m.skills[*hint].skill != id {
		*hint = int32(m.findSkill(id))
	}
	return int(*hint)
}

// pause returns the bucket of the pause between the time of an answer and the question q.
func (l *Lane) pause(answered int64, q *Answer) int {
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
func (l *Lane) begin(room []float32, bySkill, byItem int, w *pauseBuckets) unsafe.Pointer {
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
	var from headInput
	l.findHeadInput(m, &q, &from)
	for k, state := range from.states {
		copy(in[k*h:], state)
	}
	w := &from.pauses
	t.sum(in[3*h:], l.p.skillRow(q.Skill), l.p.itemRow(q.Item))
	t.starts = append(t.starts[:0], l.begin(l.start, from.bySkill, from.byItem, w))
	t.multiply(1, l.joined, l.p.e.w.join, t.starts, l.a)
	t.relu(l.a.at(0), l.keep)
	var terms logitTerms
	terms.z, terms.forgotten = l.logit(l.a.at(0), w)
	if terms.forgotten != 0 {
		terms.floor = l.floor(q)
	}
	return terms.corrected(m.errors.correction)
}

// headInput is the part of a memory that the head reads for a question.
type headInput struct {
	states          [streams][]float32 // h of each LSTM; empty if the LSTM has read no answer
	bySkill, byItem int                // rows of the gap tables
	pauses          pauseBuckets
}

// findHeadInput fills in, which must be zero. Its states are valid until m changes.
func (l *Lane) findHeadInput(m *Memory, q *Answer, in *headInput) {
	n := len(m.Answers)
	if n > 0 {
		in.states[student] = m.student.h()
		in.pauses[student] = l.pause(m.Answers[n-1].Answered, q)
	}
	if k := l.findSkill(m, q.Skill); k >= 0 {
		of := m.skills[k]
		in.states[skill] = of.cell.h()
		in.bySkill = gapRow(m.end() - of.last)
		in.pauses[skill] = l.pause(of.answered, q)
	}
	if q.Item == 0 {
		in.byItem = unknownItem
	} else if of := l.itemState(m, q.Item); of != nil {
		in.states[item] = of.cell.h()
		in.byItem = gapRow(m.end() - of.last)
		in.pauses[item] = l.pause(m.Answers[of.last-m.removed].Answered, q)
	}
}

// floor returns the logit of a question for a new student.
func (l *Lane) floor(q Answer) float32 {
	if q.Item == 0 {
		return l.p.floors[l.p.skillIndex(q.Skill)]
	}
	return l.Ask(&Memory{}, q)
}

// logit returns the logit for the ReLU output r after the pauses w. With Shape.Floor, the logit does not include
// forgetting yet, and the caller passes both results to fade. Otherwise the second result is 0.
func (l *Lane) logit(r []float32, w *pauseBuckets) (z, forgotten float32) {
	e := l.p.e
	row := w.forgotten()
	if !e.shape.Floor {
		return e.tiles.ops.Dot(r, e.w.ends.at(row)) + e.w.params.b[0], 0
	}
	if row > 0 {
		forgotten = l.forgotten(r, row, w[skill])
	}
	return e.tiles.ops.Dot(r, e.w.params.w) + e.w.params.b[0], forgotten
}

// forgotten returns the amount forgotten for the ReLU output r, a row of weights.ends, and the bucket of the pause on the skill.
func (l *Lane) forgotten(r []float32, row, skillPause int) float32 {
	return l.defaultForgotten[skillPause] - l.p.e.tiles.ops.Dot(r, l.p.e.w.ends.at(row))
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
		before[student] = l.pause(m.Answers[n-1].Answered, &q)
	}
	l.initKeys = append(l.initKeys[:0], headInitKey{0, before})
	l.metBegun = slices.Grow(l.metBegun[:0], len(m.skills))[:len(m.skills)]
	var keyIndex [skillGaps][pauseRows + forgetRows]uint16 // in l.initKeys; 0 if the key is not listed yet
	for k := range m.skills {
		gap := gapRow(m.end() - m.skills[k].last)
		pause := l.pause(m.skills[k].answered, &q)
		if keyIndex[gap][pause] == 0 {
			keyIndex[gap][pause] = uint16(len(l.initKeys))
			l.initKeys = append(l.initKeys, headInitKey{gap, pauseBuckets{student: before[student], skill: pause}})
		}
		l.metBegun[k] = int(keyIndex[gap][pause])
	}
	own := l.none
	if m.student.units != nil {
		own = m.student.h()
	}
	l.begins.grow(2 * len(l.initKeys)) // the first half receives the product below, and the second half is scratch space for l.begin
	t.starts = t.starts[:0]
	for k, of := range l.initKeys {
		t.starts = append(t.starts, l.begin(l.begins.at(len(l.initKeys)+k), of.gap, unknownItem, &of.pauseBuckets))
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
	l.finishSkills(logits, m.errors.correction)
}

// finishSkills computes the logit of each skill from l.heads and l.asked. It is the batched form of logit and logitTerms.corrected.
func (l *Lane) finishSkills(logits []float32, correction float32) {
	t := l.t
	w := &t.e.w
	n := l.p.Skills()
	t.growOrder(n)
	l.ends = resize(l.ends, n)
	for s := range l.ends {
		l.ends[s] = int32(l.asked[s].forgotten())
	}
	l.dots = resize(l.dots, 2*n)
	byPause := l.dots[:n]
	t.dotRows(n, l.heads.by(t.order), w.ends.by(l.ends), byPause)
	z := byPause
	if t.e.shape.Floor {
		z = l.dots[n:]
		t.dotRows(n, l.heads.by(t.order), rows{0, w.params.w}.by(t.order), z)
	}
	for s := range logits {
		terms := logitTerms{z: z[s] + w.params.b[0]}
		if t.e.shape.Floor && l.ends[s] > 0 {
			terms.floor = l.p.floors[s]
			terms.forgotten = l.defaultForgotten[l.asked[s][skill]] - byPause[s]
		}
		logits[s], _ = terms.corrected(correction)
	}
}

// gapRow returns the row of Ts or Ti for a gap. A gap of 0 means that there is no earlier answer.
func gapRow(ago int) int { return int(gaps[min(ago, len(gaps)-1)]) }
