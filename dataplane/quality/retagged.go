package quality

import (
	"fmt"
	"slices"
	"strconv"
)

// minWitnesses is the number of students who must have answered an item before its skill counts as known.
const minWitnesses = 3

// varyingFraction returns the fraction of the known items that occur under several skills, up to one half. In such a log, about
// as many of the other items may turn out to have a second skill.
func (b *Baseline) varyingFraction() float64 {
	var known, varying int64
	for _, item := range b.items {
		if item.students >= minWitnesses {
			known++
			varying += int64(oneIf(item.varies))
		}
	}
	return min(ratioOf(varying, max(known, 1)), 0.5)
}

// testItemSkills counts the known items that have lost their skill in a period. An item may gain further skills.
func (b *Baseline) testItemSkills(all []*newAnswer) finding {
	const toleratedItems, toleratedFraction = 3, 0.2
	if 2*b.varying > len(b.items) { // in this log, an item does not determine a skill
		return finding{}
	}
	var known, retagged int64
	example := ""
	for _, answers := range groupBy(all, func(a *newAnswer) uint64 { return a.item }) {
		item := b.items[answers[0].item]
		if item.students < minWitnesses || item.varies {
			continue
		}
		known++
		if slices.ContainsFunc(answers, func(a *newAnswer) bool { return a.skill == item.skill }) {
			continue
		}
		retagged++
		if example == "" {
			example = fmt.Sprintf(", such as %s instead of %s", b.quoteSkill(answers[0].skill), b.quoteSkill(item.skill))
		}
	}
	if known == 0 {
		return finding{}
	}
	return finding{
		gate:    gateSkills,
		name:    "known items with another skill ID",
		value:   ratioOf(retagged, known),
		bound:   max(toleratedFraction+b.expectedRetags, ratioOf(toleratedItems, known)),
		notable: retagged > 0,
		text:    fmt.Sprintf("the skill ID has changed for %s of %s%s", groupDigits(retagged), plural(known, "known item"), example),
	}
}

func (b *Baseline) quoteSkill(skill uint32) string {
	return strconv.Quote(shortenName(b.skills.texts[skill]))
}
