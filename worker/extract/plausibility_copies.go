package extract

import (
	"fmt"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// minCopies is the minimum number of agreeing entries that is not taken for a coincidence.
const minCopies = 10

// copyCounts finds entries that seem to repeat the previous answer for another skill, in a log without times and IDs.
type copyCounts struct {
	timesAreRows bool // the times are row numbers, even if they are as large as dates
	entries      int
	sameItem     agreement
	bySkills     map[[2]string]agreement // for entries without items, by the previous and the current skill
}

// agreement compares the outcomes of consecutive entries.
type agreement struct{ bothRight, bothWrong, different int }

func (a *agreement) add(first, second bool) {
	switch {
	case first != second:
		a.different++
	case first:
		a.bothRight++
	default:
		a.bothWrong++
	}
}

func (a *agreement) equal() int { return a.bothRight + a.bothWrong }

func newCopyCounts(timesAreRows bool) *copyCounts {
	return &copyCounts{timesAreRows: timesAreRows, bySkills: map[[2]string]agreement{}}
}

// addStudent counts a student's events, which must be in canonical order.
func (c *copyCounts) addStudent(events []dataplane.Event) {
	c.entries += len(events)
	for k := 1; k < len(events); k++ {
		previous := &events[k-1]
		e := &events[k]
		if !c.mayCopy(previous, e) {
			continue
		}
		if e.Item != "" {
			c.sameItem.add(previous.Correct, e.Correct)
			continue
		}
		skills := [2]string{strings.Clone(previous.Skill), strings.Clone(e.Skill)}
		pair := c.bySkills[skills]
		pair.add(previous.Correct, e.Correct)
		c.bySkills[skills] = pair
	}
}

// mayCopy reports whether two events may be one answer, although a model would predict the second from the first.
func (c *copyCounts) mayCopy(previous, e *dataplane.Event) bool {
	hasDate := !c.timesAreRows && value.IsPlausibleDate(e.Time)
	if hasDate || e.ID != "" || e.Moment().Is(previous.Moment()) {
		return false
	}
	return e.Item == previous.Item && e.Skill != previous.Skill
}

// copies estimates the number of repeated entries. The steps of a problem also share an item, but their outcomes often differ.
// Without items, the only sign is a pair of skills whose outcomes vary, and yet nearly always agree.
func (c *copyCounts) copies() (n int) {
	if c.sameItem.equal() >= max(minCopies, 5*c.sameItem.different) {
		n = c.sameItem.equal()
	}
	for _, pair := range c.bySkills {
		if min(pair.bothRight, pair.bothWrong) >= minCopies && pair.equal() >= 20*pair.different {
			n += pair.equal()
		}
	}
	return n
}

// warnings returns a warning if at least 1 % of the entries seem to be copies.
func (c *copyCounts) warnings() []string {
	percent := 100 * c.copies() / max(c.entries, 1)
	if percent == 0 {
		return nil
	}
	return []string{fmt.Sprintf("about %d %% of the entries repeat the previous entry with another skill, and the log has no times or IDs. "+
		"Repeated entries may be one answer, written once for each skill. They then reveal each other's outcome and inflate the AUC. "+
		"To merge them, give the entries of an answer the same ID, and set data.columns.id", percent)}
}
