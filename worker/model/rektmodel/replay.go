package rektmodel

import (
	"cohort/coordinator/student/mastery"
	"cohort/kernels/rekt"
)

const (
	// batchAnswers is the maximum number of answers whose questions a lane computes together.
	batchAnswers = 48
	// batchQuestions allows for the four questions of each addedAnswer.
	batchQuestions = 4 * batchAnswers
	// unasked takes the place of the handle of a question that is not needed.
	unasked = -1
)

// addedAnswer is an answer of the current batch, which the LSTMs have read.
type addedAnswer struct {
	// Handles in lane.questions.
	before  int // the answer's own question, before its submission
	initial int // the skill, before the student's first answer on it
	after   int // the skill, just after the answer; not set for a retry
	planned int // the same as a planned question; not set for a retry

	skill          *mastery.Skill
	begins         bool // it is the first answer of a submission
	observes       bool // see state.observes
	continuesSkill bool // the previous answer has the same submission and the same skill

	logit      float32 // see predictionsAround
	correction float32 // the student's correction after the answer
}

// addAnswers adds a run's answers to its state, in batches. No LSTM reads a prediction, so the questions of a batch can be computed
// together after its answers.
func (l *lane) addAnswers(r *run) {
	s := &r.state
	r.start = s.position
	for from := 0; from < len(r.answers); {
		room := min(l.makeRoom(r), len(r.answers)-from)
		s.memory.Answers = reserve(s.memory.Answers, room)
		end := r.batchEnd(from, min(room, batchAnswers))
		l.readBatch(r, from, end)
		l.questions.Compute()
		correction := s.memory.Correction()
		l.correctStudent(s, r.answers[from:end])
		if r.steps {
			s.trace = reserve(s.trace, room)
			l.updateMasteries(r, from, end, correction)
		}
		from = end
	}
	if len(r.answers) > 0 && !r.stateOnly {
		mastery.Encode(s.mastery)
	}
}

// joins reports whether the run has an answer k that was given together with the previous answer.
func (r *run) joins(k int) bool { return k < len(r.given) && r.given[k].Simultaneous }

// batchEnd returns the end of a batch of at most limit answers. It avoids splitting a submission, which costs a snapshot.
func (r *run) batchEnd(from, limit int) int {
	for end := from + limit; end > from; end-- {
		if !r.joins(end) {
			return end
		}
	}
	return from + limit
}

// readBatch adds answers to the memory, which must have room for them. It fills l.added and l.questions.
func (l *lane) readBatch(r *run, from, end int) {
	l.answers.Load(r.answers[from:end])
	l.questions.Clear()
	for k := from; k < end; k++ {
		added := l.added[k-from : end-from]
		if k == from || !r.joins(k) {
			l.askSubmission(r, k, added)
		}
		if r.steps {
			l.askSkillBefore(r, k, &added[0])
		}
		l.answers.Add(r.state.memory, k-from)
		if r.steps && !r.given[k].Retry {
			added[0].after, added[0].planned = l.questions.AddLastSkill(r.state.memory)
		}
	}
}

// askSubmission asks the question of an answer, and the questions of the batch's later answers that were given together with it.
// It initialises their elements of added, which starts at that answer.
func (l *lane) askSubmission(r *run, from int, added []addedAnswer) {
	s := &r.state
	memory := s.memory
	begins := s.asked == nil || !r.joins(from)
	if begins {
		s.observes = l.correctsStudents && len(memory.Answers) > 0
	} else {
		memory = s.asked.Clone()
		memory.KeepItems()
		defer memory.ForgetItems()
	}
	needsPredictions := s.observes || (r.steps && !r.stateOnly)
	n := 1
	for n < len(added) && r.joins(from+n) {
		n++
	}
	for k := range n {
		added[k] = addedAnswer{before: unasked, initial: unasked, observes: s.observes, logit: unpredicted}
		if needsPredictions && len(memory.Answers) > 0 {
			added[k].before = l.questions.Add(memory, &r.answers[from+k])
		}
	}
	added[0].begins = begins
	mayContinue := from+n == len(r.answers) || r.joins(from+n)
	if begins && mayContinue {
		s.asked = memory.Frozen()
	}
}

// correctStudent updates the student's correction with a batch, and sets the logits before its answers. That correction never uses
// live item statistics, so that a state depends only on the student's own answers.
func (l *lane) correctStudent(s *state, answers []rekt.Answer) {
	p := l.logits[:len(answers)]
	clear(p)
	for k := range answers {
		if added := &l.added[k]; added.observes {
			p[k] = l.questions.Logit(added.before, 0) + l.trained.of(answers[k].Item)
		}
	}
	l.Sigmoids(p)
	for k := range answers {
		added := &l.added[k]
		if added.begins {
			s.correction = s.memory.Correction()
		}
		if added.before != unasked {
			added.logit = l.questions.Logit(added.before, s.correction)
		}
		if added.observes {
			s.memory.Observe(p[k], answers[k].Right)
		}
		added.correction = s.memory.Correction()
	}
}
