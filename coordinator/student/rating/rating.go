// Package rating has the arithmetic of the starter model, an Elo-like rating that needs no training. Replicas, the
// monitor of live answers and the baseline of an evaluation share it. See DESIGN.md.
package rating

import "cohort/kernels"

// Settings are the constants of a starter version. Steps are in logits per unit of prediction error.
type Settings struct {
	Start        float32 // the logit of a correct answer for a new student on an average question
	StudentStep  float32 // first step of the student's general rating
	StudentDecay float32 // how fast that step shrinks, per answer
	SkillStep    float32 // first step of the student's rating on a skill
	SkillDecay   float32
	MinStep      float32 // the fraction of its first step below which no step shrinks, because students keep changing
	Practice     float32 // what the first answer on a skill adds to its rating; the n-th answer adds 1/n of it
}

// DefaultSettings returns the settings of new versions.
func DefaultSettings() Settings {
	return Settings{Start: 0.5, StudentStep: 0.3, StudentDecay: 0.05, SkillStep: 0.6, SkillDecay: 0.15, MinStep: 0.3, Practice: 0.2}
}

// Fields returns pointers to the settings, in the order in which a weights file stores them.
func (s *Settings) Fields() []*float32 {
	return []*float32{&s.Start, &s.StudentStep, &s.StudentDecay, &s.SkillStep, &s.SkillDecay, &s.MinStep, &s.Practice}
}

// Rating is a student's general rating, or the student's rating on one skill. The zero Rating has seen no answer.
type Rating struct {
	value   float32
	answers int32
	// The value before the submission that last changed it. The answers of a submission do not predict each other.
	before     float32
	submission uint64
}

// asOf returns the rating as it was before the current submission, whose number is given. It ignores the answers of
// that submission that have already been added.
func (r *Rating) asOf(submission uint64) float32 {
	if r.submission == submission {
		return r.before
	}
	return r.value
}

// move changes the rating for one answer of a submission.
func (r *Rating) move(by float32, submission uint64) {
	r.before = r.asOf(submission)
	r.submission = submission
	r.value += by
	r.answers++
}

// Student is a student's general rating. The caller keeps the student's ratings on skills. The zero Student is new.
type Student struct {
	general     Rating
	submissions uint64
}

// Logit returns the logit of a correct answer on a skill, without the difficulty of the question.
func (s *Settings) Logit(student *Student, skill *Rating) float32 {
	return s.Start + student.general.value + skill.value
}

// Add updates the student's general rating and the skill's rating with an answer. It returns the logit that was
// predicted before the answer's submission, without the difficulty of the question. simultaneous is true if the answer
// was submitted together with the previous answer.
func (s *Settings) Add(student *Student, skill *Rating, correct, simultaneous bool) (logit float32) {
	// Submissions are numbered from 1, so the first answer always starts a submission.
	if !simultaneous || student.submissions == 0 {
		student.submissions++
	}
	submission := student.submissions
	logit = s.Start + student.general.asOf(submission) + skill.asOf(submission)

	// surprise is the outcome (1 or 0) minus P(correct). It uses the current ratings, so that a long quiz does not
	// overshoot. The float32 conversions prevent fused multiply-adds, which would round differently on some CPUs.
	surprise := -kernels.Sigmoid(s.Logit(student, skill))
	if correct {
		surprise++
	}
	practice := s.Practice / float32(skill.answers+1)
	generalStep := s.stepOf(&student.general, s.StudentStep, s.StudentDecay)
	student.general.move(float32(surprise*generalStep), submission)
	skillStep := s.stepOf(skill, s.SkillStep, s.SkillDecay)
	skill.move(float32(surprise*skillStep)+practice, submission)
	return logit
}

// stepOf returns the step size of a rating. It starts at first, and shrinks with the number of answers, but not below
// first × s.MinStep. The outer float32 conversion prevents a fused multiply-add.
func (s *Settings) stepOf(r *Rating, first, decay float32) float32 {
	fraction := 1 / (1 + float32(decay*float32(r.answers)))
	return first * max(fraction, s.MinStep)
}
