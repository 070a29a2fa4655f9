package advice

import (
	"slices"
	"unsafe"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/capacity"
)

// Student is a student's progress, with the opinion of a model version on each skill. It depends only on the course and
// the student's answers.
type Student struct {
	course      *Course
	record      progress.Record
	opinions    []opinion // one for each skill of the record
	items       itemRing
	hasReviewed bool // all skills of the last first try were already done
}

// opinion is what the policy adds to the progress on one skill.
type opinion struct {
	belief     progress.Belief  // by the version's fitted parameters
	evidence   mastery.Evidence // stands in for the status of a model that reports none
	position   int32            // number of first tries up to the last first try on the skill
	run        int32            // number of consecutive first tries on the skill, up to that position
	extra      int32            // number of questions since the skill became done
	wasCorrect bool             // the last answer, which may be a retry
}

// NewStudent returns a student without answers.
func (c *Course) NewStudent() *Student { return &Student{course: c} }

// Record returns the student's progress. The caller must not change it.
func (s *Student) Record() *progress.Record { return &s.record }

// Clone returns a copy to which answers can be added.
func (s *Student) Clone() *Student {
	clone := *s
	clone.record = s.record.Clone()
	clone.opinions = slices.Clone(s.opinions)
	return &clone
}

// Trim frees unused memory.
func (s *Student) Trim() {
	s.record.Trim()
	s.opinions = capacity.Trim(s.opinions)
}

// Bytes returns the approximate memory usage.
func (s *Student) Bytes() int {
	return int(unsafe.Sizeof(s.items)) + s.record.Bytes() + cap(s.opinions)*int(unsafe.Sizeof(opinion{}))
}

// Add adds the student's next answer, and reports whether it is a retry.
func (s *Student) Add(a *progress.Answer) (isRetry bool) {
	isReview := true
	isRetry = s.record.Add(a, func(u progress.Update) {
		isReview = isReview && (u.WasDone || s.record.Skills()[u.Index].IsCombination)
		s.updateOpinion(a, u)
	})
	if !isRetry {
		s.hasReviewed = isReview
		s.items.add(a.Item)
	}
	return isRetry
}

func (s *Student) updateOpinion(a *progress.Answer, u progress.Update) {
	tracing := s.course.tracingOf(s.record.Skills()[u.Index].Key)
	if u.IsNew {
		belief := progress.NewBelief(personalPrior(tracing.Prior, u.Prior), tracing.Prior, s.course.halfLife)
		s.opinions = slices.Insert(s.opinions, u.Index, opinion{belief: belief})
	}
	o := &s.opinions[u.Index]
	if u.IsEvidence {
		easiness := s.course.easiness[u.ItemKey]
		o.belief.Add(ForItem(tracing, easiness, a.Options), a.Correct, a.Date())
		o.evidence.Add(a.Correct)
	}
	if !u.IsRetry {
		o.extendRun(int32(s.record.FirstTries()))
	}

	// Repeating a solved item uses up extra practice too. Otherwise a request with one item might never finish.
	switch {
	case !u.WasDone:
		o.extra = 0
	case u.IsEvidence || o.wasCorrect:
		o.extra++
	}
	o.wasCorrect = a.Correct
}

func (o *opinion) extendRun(position int32) {
	if o.position != position-1 {
		o.run = 0
	}
	o.run++
	o.position = position
}

// personalPrior moves a skill's fitted prior towards 1, as far as the student's own prior has moved from a new student's.
func personalPrior(fitted, own float64) float64 {
	return 1 - (1-fitted)*(1-own)/(1-progress.Tracing().Prior)
}

// predict returns the probability of a correct answer to a question at a time in Unix milliseconds. It stands in for a missing
// prediction of a model. Of several skills, the weakest decides.
func (s *Student) predict(q wire.Question, at int64) float64 {
	known := 1.0
	for skill := range skillsOf(q) {
		known = min(known, s.record.Known(skill, at))
	}
	tracing := progress.Tracing()
	return known*(1-tracing.Slip) + (1-known)*tracing.Guess
}
