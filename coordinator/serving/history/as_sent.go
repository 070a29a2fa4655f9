package history

import (
	"cohort/coordinator/serving/attempts"
	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// joinAsSent is like export.Join, but does not let the dataset's copies change the attempts. A student's progress would
// otherwise depend on the version. logged has the answer of each attempt.
func (p *Past) joinAsSent(export join.Export, joinable []join.Attempt, logged []attempts.Answer) join.Result {
	p.respell(joinable, logged)
	result := export.Join(joinable)
	for k, step := range result.Steps {
		switch {
		case step.Attempt == join.None:
		case step.Row == join.None:
			p.restoreArrivalOrder(result.Steps[:k+1], logged)
		case joinable[step.Attempt].Correction && changesSubmission(&logged[step.Attempt], &p.export.Rows[step.Row]):
			result.Steps[k].Row = join.None // the attempt keeps the place, but not the row's submission
		}
	}
	return result
}

// restoreArrivalOrder moves the last step ahead of the attempts that have the same time and arrived later. It does not
// pass a row without an Order, because that row is an exported answer: the copy of an attempt always has an Order.
func (p *Past) restoreArrivalOrder(steps []join.Step, logged []attempts.Answer) {
	for k := len(steps) - 1; k > 0; k-- {
		before, moved := steps[k-1].Attempt, steps[k].Attempt
		row := steps[k-1].Row
		isExported := row != join.None && p.export.Rows[row].Order == 0
		if isExported || before < moved || logged[before].Time != logged[moved].Time {
			return
		}
		steps[k-1], steps[k] = steps[k], steps[k-1]
	}
}

func changesSubmission(correction *attempts.Answer, stored *dataplane.Event) bool {
	return correction.Time == stored.Time && correction.Together != "" && correction.Together != stored.Together
}

// respell lets attempts match their copies in a dataset that was made with data.columns.merge_spellings. It gives an attempt's
// skills their merged spelling if the dataset has only that spelling.
func (p *Past) respell(joinable []join.Attempt, logged []attempts.Answer) {
	isStored := map[string]bool{}
	for row := range p.export.Rows {
		stored := p.answer(row)
		for _, skill := range skillsOf(&stored) {
			isStored[skill] = true
		}
	}
	for k := range joinable {
		skills := skillsOf(&logged[k])
		for n, skill := range skills {
			if !isStored[skill] && isStored[value.Spelling(skill)] {
				skills[n] = value.Spelling(skill)
				joinable[k].Skill = dataplane.CombineSkills(skills)
			}
		}
	}
}

func skillsOf(a *attempts.Answer) []string {
	if a.Skills == "" {
		return []string{a.Skill}
	}
	return a.Skills.Names()
}
