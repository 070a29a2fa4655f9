// Package work summarises a student's answers in a period, and decides whether the student needs help now. It replays the
// whole history on request, so recording an answer costs nothing extra.
package work

import (
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

// Period selects the end of a student's history.
type Period struct {
	Since  time.Time // selects the dated answers from this time on
	Latest int       // if positive, selects this number of answers instead
}

// includes reports whether the period has an answer that is followed by a number of later answers.
func (p Period) includes(a *progress.Answer, later int) bool {
	if p.Latest > 0 {
		return later < p.Latest
	}
	return a.Date() != 0 && a.Time >= p.Since.UnixMicro()
}

// Summarise returns the work in a period. history has all answers of a student, oldest first. spell returns the name under
// which a skill is reported.
func Summarise(history []progress.Answer, period Period, spell func(skill string) string) *wire.StudentWork {
	result := &wire.StudentWork{Skills: map[string]wire.OutcomeCounts{}}
	var record progress.Record
	var tries []firstTry
	for k := range history {
		answer := &history[k]
		if !period.includes(answer, len(history)-1-k) {
			record.Add(answer, nil)
			continue
		}
		var skills []string
		isRetry := record.Add(answer, func(u progress.Update) {
			if skill := &record.Skills()[u.Index]; !skill.IsCombination {
				skills = append(skills, spell(skill.Name))
			}
		})
		result.Total = addOutcome(result.Total, answer.Correct)
		for _, skill := range skills {
			result.Skills[skill] = addOutcome(result.Skills[skill], answer.Correct)
		}
		if !isRetry {
			tries = append(tries, firstTry{skills: skills, correct: answer.Correct})
		}
	}
	assessNeed(result, tries, &record)
	return result
}

func addOutcome(t wire.OutcomeCounts, correct bool) wire.OutcomeCounts {
	t.Answers++
	if correct {
		t.Correct++
	}
	return t
}
