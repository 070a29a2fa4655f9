package attempts

import (
	"errors"

	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// ErrNoIDs means that the index has the layout of an old release, which cannot list the IDs of a student's attempts. It
// is replaced soon after the upgrade.
var ErrNoIDs = errors.New("the attempt index does not list IDs until it is rebuilt")

// Joinable returns the answers from the given place to the end, in the form that package join needs. It returns
// ErrNoIDs if the index does not store the ID of one of the answers.
func (r *Recorded) Joinable(from uint64) ([]join.Attempt, error) {
	lacksIDs := false
	all, err := collectAnswers(r, from, r.End, func(e *entry, a *join.Attempt) {
		lacksIDs = lacksIDs || e.ID == ""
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
	if lacksIDs {
		return nil, ErrNoIDs
	}
	return all, err
}
