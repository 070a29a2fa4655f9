package history

import (
	"cohort/coordinator/serving/attempts"
	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// respell lets attempts match their copies in a dataset that was made with data.columns.merge_spellings. It gives an attempt's
// skills their merged spelling if the dataset has only that spelling. logged has the answer of each attempt.
func (p *Past) respell(joinable []join.Attempt, logged []attempts.Answer) {
	isStored := map[string]bool{}
	for k := range p.answers {
		for _, skill := range skillsOf(&p.answers[k]) {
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
