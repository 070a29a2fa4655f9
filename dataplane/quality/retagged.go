package quality

import (
	"fmt"
	"slices"
	"strconv"
)

// minWitnesses is the number of students whose answers show that an item has a skill.
const minWitnesses = 3

// testItemSkills counts the known items that have lost their skill in a period. An item may gain further skills.
func (b *Baseline) testItemSkills(all []*newAnswer) finding {
	const toleratedItems, toleratedFraction = 3, 0.2
	if 2*b.varying > b.namedItems { // in this log, an item does not determine a skill
		return finding{}
	}
	var known, retagged int64
	example := ""
	var onKnown, onRetagged []*newAnswer
	for _, answers := range groupBy(all, func(a *newAnswer) uint64 { return a.item }) {
		item := b.findItem(answers[0].item)
		if item.students < minWitnesses || item.varies {
			continue
		}
		known++
		onKnown = append(onKnown, answers...)
		if slices.ContainsFunc(answers, func(a *newAnswer) bool { return a.skill == item.skill }) {
			continue
		}
		retagged++
		onRetagged = append(onRetagged, answers...)
		if example == "" {
			example = fmt.Sprintf(", such as %s instead of %s", b.quoteSkill(answers[0].skill), b.quoteSkill(item.skill))
		}
	}
	if known == 0 {
		return finding{}
	}
	bound := max(toleratedFraction, ratioOf(toleratedItems, known))
	if b.sharesItems && !affectsMostStudents(onRetagged, onKnown) {
		bound = 1
	}
	return finding{
		gate:    gateSkills,
		name:    "known items with another skill ID",
		value:   ratioOf(retagged, known),
		bound:   bound,
		notable: retagged > 0,
		text:    fmt.Sprintf("the skill ID has changed for %s of %s%s", groupDigits(retagged), plural(known, "known item"), example),
	}
}

// affectsMostStudents tells a broken export from a few students who meet known items in the lesson of another skill.
func affectsMostStudents(affected, all []*newAnswer) bool {
	students := len(groupByStudent(affected))
	return students >= minWitnesses && 2*students > len(groupByStudent(all))
}

func (b *Baseline) quoteSkill(skill uint32) string {
	return strconv.Quote(shortenName(b.skills[skill]))
}
