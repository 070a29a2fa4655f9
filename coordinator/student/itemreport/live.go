package itemreport

import (
	"cmp"
	"slices"

	"cohort/dataplane/table/value"
)

// maxLiveItems limits the number of items with live counts, because the leader rewrites these counts after each segment
// of the attempt log. Items of the training data have twice this limit, so that generated item IDs cannot crowd them out.
const maxLiveItems = 50_000

// Answer is an answer in a student's history.
type Answer struct {
	Item, Skill string
	Correct     bool
}

// Abilities returns the student's ability at each first answer to an item, by the answer's index. It uses the easiness of the
// items in c; other items count as average.
func (c *Counts) Abilities(history []Answer) map[int]float32 {
	rows := firstAnswerRows(history)
	responses := make([]Response, len(rows))
	skill := int32(0)
	for k, row := range rows {
		a := &history[row]
		if k > 0 && a.Skill != history[rows[k-1]].Skill {
			skill++
		}
		responses[k] = Response{Skill: skill, Easiness: c.Easiness, Correct: a.Correct}
		if item := c.Items[value.ID(a.Item)]; item != nil {
			responses[k].Easiness = item.Easiness
		}
	}
	EstimateAbilities(responses)

	abilities := make(map[int]float32, len(rows))
	for k, row := range rows {
		abilities[row] = responses[k].Ability
	}
	return abilities
}

// firstAnswerRows returns the index in history of the first answer to each item, sorted by skill.
func firstAnswerRows(history []Answer) (rows []int) {
	seen := map[string]bool{}
	for row, a := range history {
		id := value.ID(a.Item)
		if id != "" && !seen[id] {
			seen[id] = true
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(history[a].Skill, history[b].Skill) })
	return rows
}

// AddLive counts a live answer, given at a time in Unix milliseconds. isFirst means that the student had not answered
// the item before. Only such an answer is counted by ability.
//
// An answer to a new item is ignored if c has reached its limit of items; see maxLiveItems. trained has the counts of
// the training data, whose items have a higher limit.
func (c *Counts) AddLive(trained *Counts, a Answer, at int64, isFirst bool, ability float32) {
	id := value.ID(a.Item)
	limit := maxLiveItems
	if trained.Items[id] != nil {
		limit *= 2
	}
	item := c.Items[id]
	if item == nil {
		if len(c.Items) >= limit {
			return
		}
		item = &Item{Name: a.Item, Skill: a.Skill}
		c.Items[id] = item
	}
	item.Answers++
	if isFirst {
		item.Add(at, ability, a.Correct)
	}
}
