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
	entries, err := r.newestEntries(from)
	if err != nil {
		return nil, err
	}
	all := make([]join.Attempt, len(entries))
	for k := range entries {
		e := &entries[k]
		if e.ID == "" {
			return nil, ErrNoIDs
		}
		all[k] = join.Attempt{
			ID:         value.ID(e.ID),
			Item:       e.Item,
			Skill:      e.Skill,
			Correct:    e.Correct,
			Time:       e.Time,
			Untimed:    e.marks&markUntimed != 0,
			Correction: e.Corrects != 0 || e.marks&markAmends != 0,
		}
		if e.course != r.scope.course() {
			all[k].Suffix = dataplane.ForeignIDSuffix(e.course)
		}
	}
	return all, nil
}

// newestEntries returns the newest entry of each answer from the given place to the end.
func (r *Recorded) newestEntries(from uint64) ([]entry, error) {
	if r.order != nil {
		return r.order.entries[from:], nil
	}
	return r.selectedEntries(from, r.End)
}
