package work

import (
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

// Milestones returns the value of wire.StudentWork.Milestones for a student's answers, which must be oldest first.
func Milestones(history []progress.Answer) (milestones []wire.Milestone) {
	var record progress.Record
	practised := map[string]bool{}
	done := map[string]bool{}
	noteSkill := func(u progress.Update) {
		skill := &record.Skills()[u.Index]
		if skill.IsCombination {
			return
		}
		practised[skill.Key] = true
		if skill.IsDone() {
			done[skill.Key] = true
		}
	}
	for k := range history {
		before := len(practised) + len(done)
		record.Add(&history[k], noteSkill)
		if len(practised)+len(done) > before || k == len(history)-1 {
			m := wire.Milestone{Answers: k + 1, Time: 1000 * history[k].Date(), Practised: len(practised), Done: len(done)}
			milestones = append(milestones, m)
		}
	}
	return milestones
}
