package lake

import (
	"cmp"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// AddedSkills sums the AddedSkillCounts of an extraction and of the extractions that it continues.
type AddedSkills struct {
	Answers int64 `json:"answers,omitempty"`
	// IsScattered is true if the source has not kept the records of an answer together, so that further scattered answers do not count.
	IsScattered bool `json:"scattered,omitempty"`
}

// AddedSkillCounts counts the answers to which a later record has added a skill. Such a record is usually meant as a correction.
type AddedSkillCounts struct {
	Stored int64 // answers of the dataset that an increment continues
	// Scattered counts new answers with another of the student's answers between their records.
	Scattered int64
}

func (c *AddedSkillCounts) add(o AddedSkillCounts) {
	c.Stored += o.Stored
	c.Scattered += o.Scattered
}

// countAddedSkills implements Events.CountsAddedSkills for a student's events.
func (m *recordMerger) countAddedSkills(rows []arrivedEvent) {
	var added []*arrivedEvent
	for k := range rows {
		if !rows[k].isStored() && rows[k].State == decision.Visible {
			added = append(added, &rows[k])
		}
	}
	if len(added) == 0 {
		return
	}
	answers := m.findSharedAnswers(rows)
	if len(answers) == 0 {
		return
	}
	slices.SortFunc(added, func(a, b *arrivedEvent) int { return cmp.Compare(a.arrival, b.arrival) })
	for k, e := range added {
		key := keyOf(e)
		a := answers[key]
		switch {
		case a == nil || slices.Contains(a.skills, e.Skill):
		case a.isStored:
			m.AddedSkills.Stored++
			delete(answers, key)
		case len(a.skills) > 0 && keyOf(added[k-1]) != key:
			m.AddedSkills.Scattered++
			delete(answers, key)
		default:
			a.skills = append(a.skills, e.Skill)
		}
	}
}

type sharedAnswer struct {
	skills   []string
	isStored bool
}

// findSharedAnswers returns the answers that may have several events, with their stored skills.
func (m *recordMerger) findSharedAnswers(rows []arrivedEvent) map[dataplane.AnswerKey]*sharedAnswer {
	m.sole.fill(len(rows), func(k int) *dataplane.Event { return &rows[k].Event })
	answers := map[dataplane.AnswerKey]*sharedAnswer{}
	for k := range rows {
		key, isIdentified := rows[k].AnswerKey()
		if !isIdentified || m.sole.isSole(k) || rows[k].State != decision.Visible {
			continue
		}
		a := answers[key]
		if a == nil {
			a = &sharedAnswer{}
			answers[key] = a
		}
		if rows[k].isStored() {
			a.skills = append(a.skills, rows[k].Skill)
			a.isStored = true
		}
	}
	return answers
}
