package rektmodel

import (
	"context"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"cohort/coordinator/student/mastery"
	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
	"cohort/worker/model"
	"cohort/worker/model/batch"
)

// network serves a repetition-aware knowledge tracing (ReKT) model. A student's state is computed from the whole
// history, but stores at most network.capacity answers (see makeRoom).
type network struct {
	*batch.Batcher[run]
	p        *rekt.Predictor
	items    *value.Vocabulary
	capacity int // maximum number of answers in a memory

	skillsOnly    bool // see checkpoint.Model
	carriesStates bool // see checkpoint.Model

	clocks    int                           // which times the model reads: kernels.NoClock, OneClock or TwoClocks
	pauses    checkpoint.SupportedPauses    // the longest pauses that the training data supports
	questions map[int64]checkpoint.Question // sums of the prediction errors during training, by item number
	trained   model.Corrections             // per-item corrections from training, without live updates
	promised  float64                       // see wire.StepReply.MasteredRight
}

// OpenNetwork implements model.Kind.
func (Kind) OpenNetwork(m model.Stored) (model.Network, error) {
	if m.Window < 2 {
		return nil, fmt.Errorf("the model's window is %d answers; it must be at least 2", m.Window)
	}
	if m.Shape.Items != len(m.Info.Items) {
		return nil, fmt.Errorf("the model has weights for %d items, but lists %d item names", m.Shape.Items, len(m.Info.Items))
	}
	predictor, err := rekt.NewPredictor(m.Info.ServedWeights(m.Params), m.Path)
	if err != nil {
		return nil, err //nolint:wrapcheck // the caller names the model
	}
	n := &network{p: predictor, items: value.NewVocabulary(m.Info.Items), capacity: rekt.Windows(m.Window) * m.Window}
	n.skillsOnly = m.Info.SkillsOnly
	n.carriesStates = m.Info.CarriesStates
	n.clocks = m.Shape.Clocks
	n.pauses = m.Info.SupportedPauses()
	n.questions = map[int64]checkpoint.Question{}
	for _, q := range m.Info.Questions {
		n.questions[n.read(model.Answer{Item: q.Item}).Item] = q
	}
	n.trained = trainedCorrections(n.questions)
	if m.Info.Mastered != nil {
		n.promised = m.Info.Mastered.Right
	}
	rule := mastery.NewRule(m.Info.Mastered, m.Info.VariedSkills)
	if m.DefaultMasteryFallback {
		rule = rule.WithDefaultFallback()
	}
	lanes := make([]batch.Lane[run], m.Threads)
	for k := range lanes {
		l := rekt.NewLane(predictor)
		if d := m.Info.DefaultForgetting; d != nil {
			l.SetDefaultForgetting(*d)
		}
		lanes[k] = lane{Lane: l, rule: rule, correctsStudents: m.Info.CorrectsStudents, carriesStates: n.carriesStates, trained: n.trained}
	}
	n.Batcher = batch.New(lanes, m.Queue, m.Observe)
	return n, nil
}

func (n *network) Path() vector.Path { return n.p.Path() }

// read converts an answer to the model's input.
func (n *network) read(a model.Answer) rekt.Answer {
	r := rekt.Answer{Skill: a.Skill, Right: a.Right}
	if k, known := model.FindName(n.items, a.Item); known {
		r.Item = int64(k) + 1
	} else if a.Item != "" && !n.skillsOnly {
		r.Item = model.UnknownNumber(a.Item)
	}
	r.Answered = a.Answered
	if n.clocks == kernels.TwoClocks {
		r.Asked = a.Asked
	} else {
		r.Asked = a.Answered
	}
	return r
}

// readAll converts answers to the model's input.
func (n *network) readAll(answers []model.Answer) []rekt.Answer {
	all := make([]rekt.Answer, len(answers))
	for k, a := range answers {
		all[k] = n.read(a)
	}
	return all
}

// state is a student's knowledge state.
type state struct {
	position uint64
	memory   *rekt.Memory
	trace    []predictionsAround // predictions for each answer in memory, preceded by those for up to infer.Remembered older answers
	mastery  []mastery.Skill     // the practised skills, in order of first practice
	// asked is a snapshot of the memory before the latest group of answers that were given together. A later request
	// may add answers to that group, and they are predicted from this snapshot.
	asked *rekt.Memory
	clock mastery.Clock
	// observes is true if the errors on the latest group of answers count for the student's correction.
	observes bool
}

// predictionsAround holds the model's predictions just before and just after an answer.
type predictionsAround struct {
	item    int64   // the model's item number
	logit   float32 // logit before the answer, without the item's correction; equals unpredicted if there was none
	mastery float32 // mastery of the answer's skill after the answer
	// mastered reports whether the skill counted as mastered after the previous answer on it.
	mastered bool
	retry    bool // see model.Answer
}

// unpredicted is the logit that is stored for an answer without a prediction, such as the first answer after the LSTMs
// are reset.
const unpredicted = -math.MaxFloat32

// before returns the corrected P(correct) before the answer, or -1 if there is no prediction.
func (a predictionsAround) before(c model.Corrections) float64 {
	if a.logit == unpredicted {
		return -1
	}
	return float64(kernels.Sigmoid(a.logit + c.Of(a.item)))
}

func (s *state) End() uint64 { return s.position }

func (s *state) Bytes() int {
	const frozen = 1024 // approximate size of s.asked in bytes, not counting what it shares with s.memory
	n := 128 + int(unsafe.Sizeof(predictionsAround{}))*cap(s.trace) + s.memory.Bytes() + frozen
	for _, m := range s.mastery {
		n += m.Bytes()
	}
	return n
}

// continues reports whether a request can resume from the state; from is the position of answers[0]. The answers must
// start within s.memory, extend at least to s.position, and match the remembered answers where they overlap.
func (s *state) continues(from uint64, answers []rekt.Answer) bool {
	had := s.memory.Answers
	begin := s.position - uint64(len(had))
	if from < begin || from > s.position || from+uint64(len(answers)) < s.position {
		return false
	}
	had = had[from-begin:]
	return slices.Equal(had, answers[:len(had)])
}

// unshare copies the slices that s shares with a cached state, with room for more answers. append would allocate about
// half as much again, which no later request could use.
func (s *state) unshare(answers int) {
	s.mastery = withRoom(s.mastery, 1)
	s.trace = withRoom(s.trace, answers)
	s.memory.Answers = withRoom(s.memory.Answers, answers)
}

func withRoom[T any](s []T, room int) []T {
	copied := make([]T, len(s)+room)
	copy(copied, s)
	return copied[:len(s)]
}

// run is a sequence that a lane computes, with its results.
type run struct {
	capacity int
	answers  []rekt.Answer
	names    func(k int) string  // returns the skill name of answer k
	steps    bool                // set by Step: also record the trace and update the masteries
	joins    func(k int) bool    // whether answer k was given together with the previous answer
	isRetry  func(k int) bool    // whether answer k is a retry; set only with steps
	state    state               // the initial state, updated in place
	trace    []predictionsAround // predictions for the recalled answers (see model.Questions.Recall) and the request's answers
	at       rekt.Answer         // holds the time at which the questions are asked; the zero value means right after the last answer
	ask      []rekt.Answer       // the request's questions
	correct  model.Corrections   // corrections for the questions
	asked    []float32           // as in model.Outcome
	p        []float32           // as in model.Outcome; nil if not wanted
	more     []model.OfSkill     // as in model.Outcome

	wanted  func([]mastery.Skill) []mastery.Skill // see model.Questions.Masteries
	mastery []mastery.Skill                       // as in model.Outcome
	judged  []mastery.Judgement                   // as in model.Outcome
	learned []int64                               // as in model.Outcome

	stateOnly bool // see model.Questions.StateOnly
}

// lane computes runs one at a time.
type lane struct {
	*rekt.Lane
	rule *mastery.Rule

	correctsStudents bool              // see checkpoint.Model
	carriesStates    bool              // see checkpoint.Model
	trained          model.Corrections // see network
}

func (l lane) Serve(next func() *run, ended func(*run, error)) error {
	if !vector.FloatModeIsRight() {
		return vector.ErrFloatMode
	}
	for r := next(); r != nil; r = next() {
		r.state.memory.KeepItems()
		switch {
		case r.steps && !r.stateOnly:
			l.addMoments(r)
			mastery.Encode(r.state.mastery)
		case l.correctsStudents: // the state depends on the predictions
			l.addMoments(r)
		default:
			for k := range r.answers {
				l.add(r, k, prediction{logit: unpredicted})
			}
		}
		at := r.at
		if given := r.state.memory.Answers; at.Asked == 0 && len(given) > 0 {
			at.Asked = given[len(given)-1].Answered
		}
		if r.p != nil {
			l.askSkills(r, at)
		}
		for _, q := range r.ask {
			q.Asked = at.Asked
			q.Planned = at.Planned
			r.asked = append(r.asked, l.ask(r, q))
		}
		r.mastery = r.state.mastery
		if r.wanted != nil {
			r.mastery = r.wanted(r.mastery)
		}
		l.judgeSkills(r, at)
		r.state.memory.ForgetItems()
		ended(r, nil)
	}
	return nil
}

// askSkills computes P(correct) of each skill, at the time of the given question.
func (l lane) askSkills(r *run, at rekt.Answer) {
	l.AskAllAt(r.state.memory, at, r.p)
	l.Sigmoids(r.p)
	for k := range r.state.mastery {
		if m := &r.state.mastery[k]; m.Skill < 0 {
			r.more = append(r.more, model.OfSkill{Name: m.Name, P: l.ask(r, rekt.Answer{Skill: m.Skill, Asked: at.Asked, Planned: at.Planned})})
		}
	}
}

// ask returns P(correct) of a question.
func (l lane) ask(r *run, q rekt.Answer) float32 {
	return kernels.Sigmoid(l.Ask(r.state.memory, q) + r.correct.Of(q.Item))
}

// addMoments adds a run's answers to its state. Answers that were given together are all predicted before any of them
// is added.
func (l lane) addMoments(r *run) {
	s := &r.state
	for from, end := 0, 0; from < len(r.answers); from = end {
		for end = from + 1; end < len(r.answers) && r.joins(end); {
			end++
		}
		asked := s.asked
		if asked == nil || !r.joins(from) {
			l.makeRoom(r)
			s.observes = l.correctsStudents && len(s.memory.Answers) > 0
			asked = s.memory
			if end == len(r.answers) {
				s.asked = s.memory.Frozen()
			}
		}
		predictions := make([]prediction, end-from)
		for k := range predictions {
			predictions[k].logit = unpredicted
			if len(asked.Answers) > 0 {
				predictions[k].logit, predictions[k].uncorrected = l.Predict(asked, r.answers[from+k])
			}
		}
		for k, before := range predictions {
			l.add(r, from+k, before)
		}
	}
}

// prediction holds the logits before an answer, with and without the student's correction. Neither has the item's
// correction.
type prediction struct{ logit, uncorrected float32 }

// remember adds an answer to the memory of s, which must have room for it, and updates the student's correction. That
// correction never uses live item statistics, so that a state depends only on the student's own answers.
func (l lane) remember(s *state, a rekt.Answer, before prediction) {
	l.Add(s.memory, a)
	if s.observes {
		s.memory.Observe(kernels.Sigmoid(before.uncorrected+l.trained.Of(a.Item)), a.Right)
	}
}

// add adds answer k to a run's state. If r.steps is set, it also updates the trace and the skill's mastery.
func (l lane) add(r *run, k int, before prediction) {
	s := &r.state
	a := r.answers[k]
	l.makeRoom(r)
	if !r.steps {
		l.remember(s, a, before)
		return
	}
	m := s.masteryOf(a.Skill)
	if m == nil {
		s.mastery = append(s.mastery, mastery.Skill{Skill: a.Skill, P: l.ask(r, rekt.Answer{Skill: a.Skill, Asked: a.Asked})})
		m = &s.mastery[len(s.mastery)-1]
		if a.Skill < 0 {
			m.Name = r.names(k)
		}
	}
	l.remember(s, a, before)
	if !r.isRetry(k) {
		m.Add(s.position, a.Right, l.ask(r, rekt.Answer{Skill: a.Skill, Asked: a.Answered}))
	}
	m.Last = s.position
	m.Answered = a.Answered
	s.position++
	one := predictionsAround{a.Item, before.logit, m.P, l.updateVerdict(r, k, m), r.isRetry(k)}
	r.trace = append(r.trace, one)
	s.trace = append(s.trace, one)
}

// masteryOf returns the student's mastery of a skill, or nil if the student has not practised it.
func (s *state) masteryOf(skill int64) *mastery.Skill {
	k := slices.IndexFunc(s.mastery, func(m mastery.Skill) bool { return m.Skill == skill })
	if k < 0 {
		return nil
	}
	return &s.mastery[k]
}

// readAtOnce is like readAll for answers without times. It treats each question as asked right after the previous
// answer.
func (n *network) readAtOnce(answers []model.Answer) []rekt.Answer {
	all := n.readAll(answers)
	for k := range all {
		all[k].Asked = 1
		all[k].Answered = 1
	}
	return all
}

func (n *network) AfterEach(ctx context.Context, sequences [][]model.Answer, at int64, large bool) ([][]float32, error) {
	runs := make([]*run, len(sequences))
	p := make([][]float32, len(sequences))
	for k, s := range sequences {
		r := &run{capacity: n.capacity, p: make([]float32, n.p.Skills()), state: state{memory: &rekt.Memory{}}}
		remembered := n.remembered(s)
		last := s[len(s)-1].Answered
		if last == 0 {
			r.answers = n.readAtOnce(remembered)
		} else {
			r.answers = n.readAll(remembered)
			if at != 0 {
				r.at = rekt.Answer{Asked: max(at, last), Planned: true}
			}
		}
		r.joins = func(k int) bool { return remembered[k].Simultaneous }
		runs[k] = r
		p[k] = r.p
	}
	if err := n.Run(ctx, large, runs...); err != nil {
		return nil, err
	}
	return p, nil
}

func (n *network) Step(ctx context.Context, had model.State, from uint64, answers []model.Answer, q model.Questions) (o model.Outcome, err error) {
	read := n.readAll(answers)
	correct := q.Corrections
	if correct == nil && !q.Uncorrected {
		correct = n.trained
	}
	r := &run{
		capacity: n.capacity, steps: true, correct: correct, ask: n.readAll(q.All), at: rekt.Answer{Asked: q.At, Planned: q.Planned}, wanted: q.Masteries,
		stateOnly: q.StateOnly,
	}
	if q.AllSkills {
		r.p = make([]float32, n.p.Skills())
	}
	at := 0
	switch s, ok := had.(*state); {
	case ok && s.continues(from, read) && s.position-from+q.Recall <= uint64(len(s.trace)):
		o.From = "state"
		at = int(s.position - from)
		r.trace = slices.Clip(s.trace[len(s.trace)-at-int(q.Recall):])
		r.state = state{s.position, s.memory.Clone(), slices.Clip(s.trace), s.mastery, s.asked, s.clock, s.observes}
		if at < len(read) {
			r.state.unshare(min(len(read)-at, n.capacity))
		}
	case from == 0:
		o.From = "window"
		r.state.memory = &rekt.Memory{}
	default:
		return model.Outcome{From: "need"}, nil
	}
	r.answers = read[at:]
	r.names = func(k int) string { return answers[at+k].Name }
	r.joins = func(k int) bool { return answers[at+k].Simultaneous }
	r.isRetry = func(k int) bool { return answers[at+k].Retry }
	if !q.Uncorrected && len(r.answers) <= batch.ShortRun {
		err = n.RunShort(ctx, r)
	} else {
		err = n.Run(ctx, q.Uncorrected, r)
	}
	if err != nil {
		return o, err
	}
	n.describeAnswers(&o, r, q)
	o.Beyond, o.BeyondSkills = n.findUnsupportedPauses(&r.state, q.At)
	after := r.state // copy, so that the cache does not retain the run and the whole request
	o.State = &after
	o.P = r.p
	o.More = r.more
	o.Asked = r.asked
	o.Mastery = r.mastery
	o.Judged = r.judged
	o.Learned = r.learned
	o.Promised = n.promised
	return o, nil
}

// describeAnswers sets the predictions before each answer of a run, and the masteries after it.
func (n *network) describeAnswers(o *model.Outcome, r *run, q model.Questions) {
	o.Before = make([]float64, len(r.trace))
	o.After = make([]float32, len(r.trace))
	for k, t := range r.trace {
		o.Before[k] = t.before(r.correct)
		o.After[k] = t.mastery
		if q.AlsoUncorrected {
			o.BeforeUncorrected = append(o.BeforeUncorrected, t.before(nil))
		}
		if (q.Uncorrected || q.AlsoUncorrected) && n.promised > 0 {
			o.WasMastered = append(o.WasMastered, t.mastered && !t.retry) // a retry does not test the promise
		}
	}
}
