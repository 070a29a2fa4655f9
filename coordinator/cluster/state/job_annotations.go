package state

import "cohort/coordinator/wire"

// markJob changes what people have said of a job.
func (t *tx) markJob(c wire.MarkJob) (string, *wire.Error) {
	j := t.job(c.Job)
	if j == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	if c.Nickname != nil && *c.Nickname != "" {
		other, ids := (&View{txn: t.Txn}).FindJob(nil, *c.Nickname)
		if other != nil && other.ID != j.ID {
			ids = []string{other.ID}
		}
		if len(ids) > 0 {
			return "", refuseWith(wire.CodeConflict, "%s names job %s already: choose another nickname", *c.Nickname, ids[0])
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

// chosenNicknameKey is the key of the index of nicknames that people have chosen.
func chosenNicknameKey(j *wire.Job) []byte {
	if j.Marks.Nickname == "" {
		return nil
	}
	return textKey(j.Marks.Nickname)
}

// findDefaultNickname returns the only job that has a nickname by its id, or the first ids of several. It looks at all jobs:
// an index would cost each of them memory for what is seldom asked.
func (v *View) findDefaultNickname(nickname string) (id string, candidates []string) {
	for j := range eachRecord[wire.Job](v, tableJobs, "id") {
		if len(candidates) < mostCandidates && j.NicknameOrDefault() == nickname {
			candidates = append(candidates, j.ID)
		}
	}
	if len(candidates) == 1 {
		return candidates[0], nil
	}
	return "", candidates
}
