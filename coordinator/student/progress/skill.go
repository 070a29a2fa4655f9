package progress

import (
	"cmp"
	"hash/fnv"
	"math/bits"
	"unique"

	"cohort/coordinator/wire"
)

const (
	// stuckAnswers is the number of answers after which a student without progress is stuck. Beck and Gong (2013) call this
	// wheel-spinning.
	stuckAnswers = 10
	// maxStuck is the probability of knowing below which a student shows no progress.
	maxStuck = 0.6
	// minDecisiveOptions is the number of options that a multiple-choice question needs to finish a skill by itself.
	minDecisiveOptions = 4
	// repeatsPerAnswer is the number of consecutive retries with one outcome that count as one answer, while a student has met
	// only one item of a skill.
	repeatsPerAnswer = 4
)

// Skill is a student's progress on one skill.
type Skill struct {
	Name string // as the first answer on the skill spelled it
	Key  string // see Key
	// IsCombination is true if Name only stands for the several skills of some answers, as "12+45" does for 12 and 45.
	IsCombination bool

	sharedName unique.Handle[string] // keeps Name available to other records

	belief   Belief
	lastTime int64  // see wire.SkillProgress
	item     uint64 // hash of the key of the first item that an answer named, or 0
	rank     int32  // number of skills that the student had begun earlier; negative for a combination
	position int32  // number of the student's first tries up to the last answer on the skill

	answers, correct, retries, streak int32 // see wire.SkillProgress

	counted int32  // number of answers that were evidence
	tries   int32  // how many of them came since the skill was last secure
	repeats int32  // like streak, for the retries since the last evidence
	wrong   uint16 // bit k is set if the evidence k places before the last was a wrong answer

	hasOtherItems bool // an answer has named an item other than item
	isDone        bool
	hasBeenStuck  bool
}

// IsDone reports whether the student can move on from the skill. It becomes true when the skill is first secure, and no later
// answer undoes that.
func (s *Skill) IsDone() bool { return s.isDone }

// IsSecure reports whether the skill is done, and no errors have put it in doubt. See Belief.IsSecure.
func (s *Skill) IsSecure() bool { return s.belief.isSecure }

// CountsRepeats reports whether repeating one item can finish the skill. That ends when the student meets a second item.
func (s *Skill) CountsRepeats() bool { return !s.hasOtherItems }

// KnownAt returns the probability that the student knows the skill at a time in Unix milliseconds.
func (s *Skill) KnownAt(at int64) float64 { return s.belief.KnownAt(at) }

// IsStuck reports whether the student shows no progress. That needs stuckAnswers answers since the skill was last secure,
// errors in at least half of the last stuckAnswers answers, and a probability below maxStuck.
func (s *Skill) IsStuck() bool {
	const recentMask = 1<<stuckAnswers - 1
	isOftenWrong := 2*bits.OnesCount16(s.wrong&recentMask) >= stuckAnswers
	return s.tries >= stuckAnswers && s.belief.known < maxStuck && isOftenWrong
}

// Tries returns the number of answers that were evidence since the skill was last secure.
func (s *Skill) Tries() int { return int(s.tries) }

// HasBeenStuck reports whether the student has been stuck since the skill was last secure. Unlike IsStuck, it does not end
// with two lucky answers.
func (s *Skill) HasBeenStuck() bool { return s.hasBeenStuck }

// Summary returns the skill's progress at a time in Unix milliseconds. Its status is stuck or learning, because only a model
// can confirm that a skill is learned.
func (s *Skill) Summary(at int64) wire.SkillProgress {
	status := wire.StatusLearning
	if s.IsStuck() {
		status = wire.StatusStuck
	}
	return wire.SkillProgress{
		Done:     s.IsDone(),
		Known:    s.KnownAt(at),
		Status:   status,
		Answers:  int(s.answers),
		Correct:  int(s.correct),
		Retries:  int(s.retries),
		Streak:   int(s.streak),
		LastTime: s.lastTime,
	}
}

// add adds an answer to an item with the given key, and reports whether the answer was evidence.
func (s *Skill) add(a *Answer, item string, isRetry bool) (isEvidence bool) {
	s.count(a)
	s.noteItem(item)
	if isRetry {
		s.retries++
		s.repeats = extendStreak(s.repeats, a.Correct)
		if s.hasOtherItems || s.repeats%repeatsPerAnswer != 0 {
			return false
		}
	}
	s.repeats = 0
	s.addEvidence(a)
	return true
}

// noteItem tracks whether the student has met several items of the skill. An answer without an item does not show that.
func (s *Skill) noteItem(item string) {
	if item == "" || s.hasOtherItems {
		return
	}
	digest := fnv.New64a()
	_, _ = digest.Write([]byte(item)) // never fails
	s.item = cmp.Or(s.item, digest.Sum64())
	s.hasOtherItems = s.item != digest.Sum64()
}

func (s *Skill) count(a *Answer) {
	s.answers++
	if a.Correct {
		s.correct++
	}
	s.streak = extendStreak(s.streak, a.Correct)
	if a.Date() != 0 {
		s.lastTime = a.Time
	}
}

func (s *Skill) addEvidence(a *Answer) {
	s.belief.Add(WithOptions(Tracing(), a.Options), a.Correct, a.Date())
	s.counted++
	if s.counted == 1 && a.Options > 0 && a.Options < minDecisiveOptions {
		s.belief.isSecure = false
	}
	s.wrong <<= 1
	if !a.Correct {
		s.wrong |= 1
	}
	s.tries++
	if s.IsSecure() {
		s.isDone = true
		s.tries = 0
	}
	s.hasBeenStuck = !s.IsSecure() && (s.hasBeenStuck || s.IsStuck())
}

// extendStreak adds an answer to a streak, which is positive for correct answers and negative for wrong answers.
func extendStreak(streak int32, correct bool) int32 {
	if correct {
		return max(streak, 0) + 1
	}
	return min(streak, 0) - 1
}
