package train

import (
	"cohort/dataplane/packed"
	"cohort/dkt/sequence"
)

// describeItems derives the corpus's item fields from the training histories. These are the items that get an
// embedding, the numbers of all items, the skills with several items, and the skills without training answers.
func (c *Corpus) describeItems(trained *packed.Histories) {
	answers := make([]int, len(c.ItemNames))
	for _, h := range trained.All() {
		c.recent.countItems(answers, h)
	}

	c.Items = sequence.FrequentItems(answers, c.ItemNames)
	c.itemNumbers = sequence.NumberItems(c.ItemNames, c.Items)
	c.varied = c.variedSkills(trained)
	c.untrained = c.findUntrainedSkills()
}

// findUntrainedSkills returns, in ascending order, the skills that no training student has practised.
func (c *Corpus) findUntrainedSkills() (untrained []int32) {
	isAnswered := make([]bool, len(c.Skills))
	missing := len(c.Skills)
	for _, h := range c.trained.All() {
		for _, skill := range h.Skill {
			if !isAnswered[skill] {
				isAnswered[skill] = true
				missing--
			}
		}
		if missing == 0 {
			return nil
		}
	}
	for skill := range isAnswered {
		if !isAnswered[skill] {
			untrained = append(untrained, int32(skill))
		}
	}
	return untrained
}

// variedSkills returns, in ascending order, the skills that occur with more than one named item in the histories.
func (c *Corpus) variedSkills(histories *packed.Histories) (varied []int32) {
	const several = -1
	onlyItem := make([]int32, len(c.Skills)) // for each skill: 0 (no item seen yet), the number of its only item, or -1 (several items)
	for _, h := range histories.All() {
		for k, skill := range h.Skill {
			item := c.itemNumbers[h.Item[k]]
			switch {
			case onlyItem[skill] == 0:
				onlyItem[skill] = item
			case item != 0 && item != onlyItem[skill]:
				onlyItem[skill] = several
			}
		}
	}
	for skill, item := range onlyItem {
		if item == several {
			varied = append(varied, int32(skill))
		}
	}
	return varied
}
