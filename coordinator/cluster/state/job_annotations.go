package state

import "cohort/coordinator/wire"

// annotateJob updates a job's user annotations: its nickname, note, star and dismissal.
func (t *tx) annotateJob(c wire.MarkJob) (string, *wire.Error) {
	j := t.job(c.Job)
	if j == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	if c.Nickname != nil && *c.Nickname != "" {
		// The nickname must not refer to another job, not even ambiguously.
		match, conflicts := t.view().FindJob(nil, *c.Nickname)
		if match != nil && match.ID != j.ID {
			conflicts = []string{match.ID}
		}
		if len(conflicts) > 0 {
			return "", refuseWith(wire.CodeConflict, "%s names job %s already: choose another nickname", *c.Nickname, conflicts[0])
		}
	}
	t.setJob(*j, func(j *wire.Job) {
		setIfGiven(&j.Marks.Nickname, c.Nickname)
		setIfGiven(&j.Marks.Note, c.Note)
		setIfGiven(&j.Marks.Starred, c.Starred)
		setIfGiven(&j.Marks.Dismissed, c.Dismissed)
	})
	return j.ID, nil
}

func setIfGiven[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// chosenNicknameKey returns the index key for a user-chosen nickname, or nil if the job has none.
func chosenNicknameKey(j *wire.Job) []byte {
	if j.Marks.Nickname == "" {
		return nil
	}
	return textKey(j.Marks.Nickname)
}

// findDefaultNickname finds jobs by the nickname that is derived from their ID. It returns the ID of a unique match, or
// else up to maxCandidates IDs. It scans all jobs, because an index would cost memory for every job and this lookup is
// rare.
func (v *View) findDefaultNickname(nickname string) (id string, candidates []string) {
	for j := range eachRecord[wire.Job](v, tableJobs, "id") {
		if len(candidates) < maxCandidates && j.NicknameOrDefault() == nickname {
			candidates = append(candidates, j.ID)
		}
	}
	if len(candidates) == 1 {
		return candidates[0], nil
	}
	return "", candidates
}
