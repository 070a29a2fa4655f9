package quality

import "fmt"

// minReversal is the smallest negative slope or correlation that counts as a reversed order.
const minReversal = 0.25

// testItemOrder regresses each student's outcomes on their expected rates. The slope is positive for a weak class and
// for a strong class. It is negative for inverted outcomes, even if half of the answers are correct.
func testItemOrder(known []*newAnswer) finding {
	slope := slopeWithinStudents(known, func(a *newAnswer) float64 { return a.expected })
	if len(slope.students) < minTestStudents {
		return finding{}
	}
	return finding{
		gate:  gateRate,
		name:  "reversal of easy and hard items",
		value: max(-slope.value(), 0),
		bound: max(minReversal, standardErrors*slope.standardError()),
		text:  fmt.Sprintf("easy items have become hard and hard items easy (slope %.2f), as if the outcomes were inverted", slope.value()),
	}
}

// testStudentOrder correlates the students' abilities in the baseline with their new results. It needs no known item:
// a hard new unit lowers everyone's results, but only inverted outcomes put the strong students last.
func (b *Baseline) testStudentOrder(all []*newAnswer) finding {
	const minCorrelated = 15 // students
	peers := map[skillLevel]outcomeCount{}
	for _, a := range all {
		peers[a.skillLevel] = peers[a.skillLevel].with(a.correct)
	}
	var overTime, overSkills correlation
	for _, own := range groupByStudent(all) {
		s := own[0].student
		if !s.isKnown {
			continue
		}
		var now residual
		for _, a := range own {
			now.add(outcomeCount{}.with(a.correct), peers[a.skillLevel].rate())
		}
		overTime.add(s.ability.overall.effect(), now.effect())
		overSkills.add(s.ability.halves[0].effect(), s.ability.halves[1].effect())
	}
	if overTime.n < minCorrelated {
		return finding{}
	}
	var evidence float64 // the required t statistic
	switch {
	case b.isLearningReversed(all): // a second sign of inversion
		evidence = 2
	case overSkills.value() > overSkills.criticalValue(2): // ability carries over, so sound data is far from 0
		evidence = 3.5
	default:
		evidence = 5.5
	}
	return finding{
		gate:  gateRate,
		name:  "reversal of strong and weak students",
		value: max(-overTime.value(), 0),
		bound: max(minReversal, overTime.criticalValue(evidence)),
		text:  fmt.Sprintf("strong students do worse than weak students (correlation %.2f), as if the outcomes were inverted", overTime.value()),
	}
}

// isLearningReversed reports whether students get worse with practice, although they improved in the baseline. That
// alone is no error, because a unit may end with its hardest items.
func (b *Baseline) isLearningReversed(all []*newAnswer) bool {
	if b.total.rate() < b.unpractised.rate()+ordinaryShift {
		return false
	}
	slope := slopeWithinStudents(all, func(a *newAnswer) float64 { return float64(a.level) })
	return len(slope.students) >= minTestStudents && -slope.value() > standardErrors*slope.standardError()
}

// slopeWithinStudents regresses outcomes on x, with a separate intercept for each student.
func slopeWithinStudents(all []*newAnswer, x func(*newAnswer) float64) (slope ratioEstimate) {
	for _, own := range groupByStudent(all) {
		center := meanOf(own, x)
		var products, squares float64
		for _, a := range own {
			d := x(a) - center
			products += float64(d * a.outcome())
			squares += float64(d * d)
		}
		if squares > minSpread {
			slope.add(products, squares)
		}
	}
	return slope
}
