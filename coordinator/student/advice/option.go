package advice

import (
	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/progress"
)

const (
	// maxExtra is the number of further questions that a model may advise on a done skill.
	maxExtra = 6
	// currentSpan is the number of answers on other skills after which a skill is no longer current work. A model advises extra
	// practice only on current work, so a new version does not send a student back through the course.
	currentSpan = 20
	// waitSpan is the number of answers for which a model may postpone the last questions on a skill.
	waitSpan = 60
	// maxRelearning is the number of answers for which a lapsed skill takes precedence over the skills that follow it.
	maxRelearning = 20
)

// option is a skill that may be chosen. Its pointers are nil if the student has not practised it.
type option struct {
	skillName
	progress   *progress.Skill
	opinion    *opinion
	needsPause bool // the skill has only items that the student has just answered, or its prerequisite is being relearned
	canWait    bool // see Student.canWait
}

func (s *Student) optionOf(skill skillName) option {
	if index, found := s.record.Search(skill.key); found {
		return option{skillName: skill, progress: &s.record.Skills()[index], opinion: &s.opinions[index]}
	}
	return option{skillName: skill}
}

// practised returns the student's skills, sorted by key, in the model's spelling.
func (s *Student) practised() []option {
	skills := s.record.Skills()
	options := make([]option, 0, len(skills))
	for k := range skills {
		if skill := &skills[k]; !skill.IsCombination {
			name := skillName{name: s.course.spelling(skill.Name), key: skill.Key}
			options = append(options, option{skillName: name, progress: skill, opinion: &s.opinions[k]})
		}
	}
	return options
}

func (o option) exists() bool { return o.name != "" }

func (o option) isNew() bool { return o.progress == nil }

func (o option) isDone() bool { return !o.isNew() && o.progress.IsDone() }

func (o option) isStuck() bool { return !o.isNew() && o.progress.IsStuck() }

// hasLapsed reports whether errors have put a done skill in doubt.
func (o option) hasLapsed() bool { return o.isDone() && !o.progress.IsSecure() }

// isRelearning reports whether a lapsed skill is still advised like an unfinished skill.
func (o option) isRelearning() bool { return o.hasLapsed() && o.progress.Tries() < maxRelearning }

// isDueAt reports whether a skill is due for review at a time in Unix milliseconds, because of errors or a pause. A stuck skill
// needs help instead.
func (o option) isDueAt(now int64) bool {
	return o.isDone() && !o.isStuck() && (o.hasLapsed() || o.retentionAt(now) < progress.ReviewBelow)
}

// isProven reports whether the student has enough answers on the skill, and they are unlikely to be guesses.
func (o option) isProven() bool {
	return !o.isNew() && o.opinion.evidence.Answers >= mastery.MinAnswers && o.opinion.evidence.Sufficient()
}

// isOlderThan reports whether the last answer on o precedes the last answer on other. Both skills must be practised.
func (o option) isOlderThan(other option) bool { return o.opinion.position < other.opinion.position }

// overtakes reports whether o is asked before an open skill that precedes it in the curriculum.
func (o option) overtakes(earlier option) bool {
	return earlier.canWait && (!o.canWait || o.isOlderThan(earlier))
}

// retentionAt returns the model's probability that the student still knows a done skill at a time in Unix milliseconds. A doubt
// that the model had right after the last answer is not forgetting, and so is left out.
func (o option) retentionAt(now int64) float64 {
	belief := &o.opinion.belief
	if !belief.IsSecure() || o.hasLapsed() {
		return o.progress.KnownAt(now)
	}
	return belief.KnownAt(now)
}

// answersSince returns the number of first tries since the last first try on a practised skill.
func (s *Student) answersSince(o option) int { return s.record.FirstTries() - int(o.opinion.position) }

// isLast reports whether the student's last answer was on a skill.
func (s *Student) isLast(o option) bool { return !o.isNew() && s.answersSince(o) == 0 }

func (s *Student) isOverused(o option, maxConsecutive int) bool {
	return s.isLast(o) && int(o.opinion.run) >= maxConsecutive
}

// needsPractice reports whether a skill is not done, or the model advises extra practice on it. A review replaces extra
// practice.
func (s *Student) needsPractice(o option, now int64) bool {
	if !o.isDone() {
		return true
	}
	isDoubted := !o.opinion.belief.IsSecure() && o.opinion.extra < maxExtra && s.answersSince(o) < currentSpan
	return isDoubted && !o.hasLapsed() && !o.isDueAt(now)
}

// canWait reports whether the model already believes in a skill that is not done. The remaining questions then teach more after
// a break.
func (s *Student) canWait(o option) bool {
	return !o.isNew() && !o.isDone() && o.opinion.belief.IsSecure() && s.answersSince(o) < waitSpan
}

func stuckAmong(skills []option) (names []string) {
	for _, skill := range skills {
		if skill.isStuck() {
			names = append(names, skill.name)
		}
	}
	return names
}
