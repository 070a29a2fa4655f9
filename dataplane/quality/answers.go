package quality

import (
	"fmt"
	"strings"
)

// duplicates checks the fraction of events that repeat another event. A duplicate that is recognised by its ID, or by
// its time and item, is quarantined. An event that has no ID or item and equals another event at the same time is also
// counted, but is not quarantined, because it may be a genuine second answer.
func (g *gates) duplicates() Gate {
	const name = "duplicates"
	if g.seen == 0 {
		return gateNotApplicable(name, "there are no events")
	}
	byID := g.counts.causes[causeID]
	byTime := g.counts.causes[causeSameTime]
	alike := g.counts.answers.Alike
	var why []string
	if n := byID + byTime; n > 0 || alike == 0 {
		how := "equal id, item and skill"
		if byID == 0 {
			how = "equal time, item and skill"
		}
		why = append(why, fmt.Sprintf("%s of %s quarantined (events of one student with %s)", groupDigits(n), plural(g.seen, "event"), how))
	}
	if alike > 0 {
		why = append(why, fmt.Sprintf("%s of %s kept that equal another one of the student at that time, and may be it or a second answer: "+
			"map data.columns.id or item to tell them apart", groupDigits(alike), plural(g.seen, "event")))
	}
	gate := gateAtMost(name, ratioOf(byID+byTime+alike, g.seen), g.in.Spec.Duplicates, "%s", strings.Join(why, "; "))
	switch {
	case gate.Status != Failed:
	case byID == 0 && g.counts.first == g.counts.last:
		gate.Text += ". All events have the same time. If the rows are in the order of the answers, set data.columns.time to '$row'"
	case byID+byTime > 0:
		gate.Text += `. If each export repeats earlier answers, see "Nightly snapshots" in "cohort docs data"`
	}
	return gate
}

// maxUnordered is the fraction of answers in unknown order above which the report warns.
const maxUnordered = 0.05

// order reports how many answers have an unknown position because they have the same time as other answers of the
// student. Their order is pseudo-random, so a model can learn little from it.
func (g *gates) order() Gate {
	const name = "order"
	a := g.counts.answers
	if a.Answers == 0 {
		return gateNotApplicable(name, "there are no events")
	}
	value := ratioOf(a.Unordered, a.Answers)
	v := float64(value)
	gate := Gate{Name: name, Status: Passed, Value: &v, Text: name + ": every answer has its place in time"}
	if a.Loose > 0 {
		gate.Lines = append(gate.Lines, fmt.Sprintf("%s at a time of others without id and item: one answer under several skills can't be told from several",
			plural(a.Loose, "event")))
	}
	if a.Unordered == 0 {
		return gate
	}
	gate.Text = fmt.Sprintf("%s: %s of %s share their time with others of the student, and were put in order by lot",
		name, groupDigits(a.Unordered), plural(a.Answers, "answer"))
	gate.Status = Noted
	if value > maxUnordered {
		gate.Status = Warned
		gate.Text += "; map data.columns.order, or a finer time"
	}
	return gate
}
