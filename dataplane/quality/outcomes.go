package quality

import (
	"fmt"
	"math"
)

const (
	// minTestStudents is the number of students that a test of new outcomes needs.
	minTestStudents = 8
	// standardErrors is the distance from the expectation beyond which a difference is not put down to chance. It is
	// large, because a year of nightly runs makes thousands of tests.
	standardErrors = 4.5
	// ordinaryShift is the change in the fraction of correct answers that an ordinary day can bring.
	ordinaryShift = 0.05
)

// rateTest compares the fraction of correct answers with the baseline's expectation.
type rateTest struct {
	name             string
	maxDrop, maxRise float64
}

// testOutcomes runs all tests of a period's outcomes.
func (b *Baseline) testOutcomes(all []*newAnswer) []finding {
	known := selectAnswers(all, func(a *newAnswer) bool { return a.isComparable })
	returning := selectAnswers(known, func(a *newAnswer) bool { return a.student.isKnown })
	// A lesson can raise the rate a lot, and the ability of a new class is unknown.
	ofReturning := rateTest{name: "change in the fraction correct of returning students", maxDrop: 0.3, maxRise: 0.5}
	ofAll := rateTest{name: "change in the fraction correct of all students", maxDrop: 0.4, maxRise: 0.5}
	ofSkill := rateTest{name: "change in the fraction correct of one skill", maxDrop: 0.5, maxRise: 1}

	found := []finding{
		ofReturning.run(returning, "returning students' answers to known items"),
		ofAll.run(known, "answers to known items"),
		testItemOrder(known),
		b.testStudentOrder(all),
		b.testConstantOutcome(all),
	}
	for _, answers := range groupBy(known, func(a *newAnswer) uint32 { return a.skill }) {
		found = append(found, ofSkill.run(answers, "answers to known items of skill "+b.quoteSkill(answers[0].skill)))
	}
	return found
}

func (t rateTest) run(answers []*newAnswer, subject string) finding {
	students := groupByStudent(answers)
	if len(students) < minTestStudents {
		return finding{}
	}
	var shift ratioEstimate
	var right float64
	for _, own := range students {
		weight := float64(min(len(own), maxWeightedAnswers))
		actual := meanOf(own, (*newAnswer).outcome)
		expected := meanOf(own, func(a *newAnswer) float64 { return clampRate(a.expected + a.student.ability.overall.effect()) })
		shift.add(float64(weight*(actual-expected)), weight)
		right += float64(weight * actual)
	}
	tolerance := t.maxDrop
	if shift.value() > 0 {
		tolerance = t.maxRise
	}
	chance := ordinaryShift + float64(standardErrors*shift.standardError())
	rate := right / shift.weight
	return finding{
		gate:    gateRate,
		name:    t.name,
		value:   math.Abs(shift.value()),
		bound:   max(tolerance, chance),
		notable: math.Abs(shift.value()) > chance,
		text: fmt.Sprintf("%s of the %s are correct, where the accepted data predicts %s",
			formatPercent(rate), subject, formatPercent(rate-shift.value())),
	}
}

// testConstantOutcome detects an outcome column that has a single value, on known or new items.
func (b *Baseline) testConstantOutcome(all []*newAnswer) finding {
	const (
		minAnswers    = 200
		minItems      = 5   // everyone may pass a few trivial items
		maxUsualClass = 0.9 // above this fraction, a baseline is nearly constant itself
	)
	usual := b.total.rate()
	if len(all) < minAnswers || max(usual, 1-usual) > maxUsualClass || len(groupByStudent(all)) < minTestStudents {
		return finding{}
	}
	items := groupBy(all, func(a *newAnswer) uint64 { return a.item })
	if b.namedItems > 0 && len(items) < minItems {
		return finding{}
	}
	rate := meanOf(all, (*newAnswer).outcome)
	return finding{
		gate:  gateRate,
		name:  "fraction of the more frequent outcome",
		value: max(rate, 1-rate),
		bound: 0.999,
		text:  fmt.Sprintf("%s of the answers are correct, against %s in the accepted data", formatPercent(rate), formatPercent(usual)),
	}
}
