package itemreport

import (
	"strings"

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
		item = &Item{Name: strings.Clone(a.Item), Skill: strings.Clone(a.Skill)} // the answer's strings may be parts of a buffer
		c.Items[strings.Clone(id)] = item
	}
	item.Answers++
	if isFirst {
		item.Add(at, ability, a.Correct)
	}
}
