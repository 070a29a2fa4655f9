package attempts

import (
	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// Joinable returns the answers from the given place to the end, in the form that package join needs.
func (r *Recorded) Joinable(from uint64) ([]join.Attempt, error) {
	return collectAnswers(r, from, r.End, func(e *entry, a *join.Attempt) {
		*a = join.Attempt{
			ID:         value.ID(e.ID),
			Item:       e.Item,
			Skill:      e.Skill,
			Correct:    e.Correct,
			Time:       e.Time,
			Untimed:    e.marks&markUntimed != 0,
			Correction: e.Corrects != 0 || e.marks&markAmends != 0,
		}
		if e.course != r.scope.course() {
			a.Suffix = dataplane.ForeignIDSuffix(e.course)
		}
	})
}
