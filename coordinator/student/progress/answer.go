// Package progress assesses a student's answers: which skills are done, how probably each is known, and where the student is
// stuck. The result depends on the answers alone, never on a model. See DESIGN.md.
package progress

import (
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// Answer is an answer of a student. If it has Skills, its Skill is ignored.
type Answer struct {
	wire.Question
	dataplane.Moment // Time is in Unix microseconds, and is only a sequence number if it is not a plausible date

	Correct  bool
	Options  uint8 // see wire.AttemptRequest
	FirstTry bool  // see wire.AttemptRequest
}

// Date returns the time of the answer in Unix milliseconds, or 0 if it is unknown.
func (a *Answer) Date() int64 {
	if !value.IsPlausibleDate(a.Time) {
		return 0
	}
	return a.Time / 1000
}

// AnswersOf returns the answers in a student's events, which must be in canonical order.
func AnswersOf(events []dataplane.Event) []Answer {
	answers := make([]Answer, 0, len(events))
	for e, skills := range lake.MergedAnswers(events) {
		q := wire.Question{Skill: e.Skill, Item: e.Item}
		if len(skills) > 1 {
			q.Skills = wire.NewSkillList(skills...)
		}
		answers = append(answers, Answer{Question: q, Moment: e.Moment(), Correct: e.Correct, Options: e.Options, FirstTry: e.FirstTry})
	}
	return answers
}

// Key returns a name that is the same for all spellings of a skill or an item. That includes a combination of numbers, such
// as 45+12.0 for 12+45.
func Key(name string) string {
	name = value.Name(name)
	if strings.IndexByte(name, '.') < 0 {
		return name
	}
	key := value.WithoutDecimals(name)
	if !strings.Contains(key, ".0") {
		return key
	}
	parts := strings.Split(key, dataplane.SkillsBetween)
	if !value.WholeNumbers(parts) {
		return key
	}
	for k, part := range parts {
		parts[k] = value.WithoutDecimals(part)
	}
	return dataplane.CombineSkills(parts)
}
