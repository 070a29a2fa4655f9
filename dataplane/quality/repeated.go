package quality

import (
	"fmt"

	"cohort/dataplane"
)

const (
	// maxRepeated is the approximate size of the sample of accepted answers.
	maxRepeated = 50_000
	// minRewritten is the number of changed answers up to which a change always counts as a correction.
	minRewritten = 20
	// These fractions of the accepted answers may change, because teachers regrade and retag some items.
	maxRegraded = 0.2
	maxRetagged = 0.1
	// maxRetimed is the fraction of the accepted answers whose response time may change its unit.
	maxRetimed = 0.2
	// maxMissing is the fraction of the accepted answers that may disappear without a warning.
	maxMissing = 0.1
)

// repeatedAnswers counts what the new dataset did to a sample of the accepted answers. An export should repeat them unchanged.
type repeatedAnswers struct {
	found, regraded, retagged, retimed int64
	missingTimes                       []int64 // of the answers that were not found, in any order
}

// repeatedAnswer is an accepted answer. Several events can share its key, and a field is kept if any of them agrees.
type repeatedAnswer struct {
	time      int64
	skill     uint32
	correct   bool
	magnitude uint8 // see magnitudeOf

	found, keptSkill, keptOutcome, keptUnit bool
}

// answerKey identifies an answer by the hashText of its student and of its item, and by its time. It omits the ID, which some
// exports renumber.
func answerKey(student uint64, time int64, item uint64) uint64 {
	const multiplier = 0x9e3779b97f4a7c15 // Fibonacci hashing
	key := (student ^ uint64(time)) * multiplier
	key = (key ^ item) * multiplier
	return key ^ (key >> 32)
}

// hashText returns the 64-bit FNV-1a hash of a text. Package hash/fnv would first copy the text.
func hashText(text string) uint64 {
	const offsetBasis, prime = 14695981039346656037, 1099511628211
	hash := uint64(offsetBasis)
	for k := range len(text) {
		hash = (hash ^ uint64(text[k])) * prime
	}
	return hash
}

// matchedWith returns the accepted answer after its comparison with an event of the new dataset that has the same key.
func (a repeatedAnswer) matchedWith(e *dataplane.Event, skill uint32) repeatedAnswer {
	a.found = true
	a.keptSkill = a.keptSkill || a.skill == skill
	a.keptOutcome = a.keptOutcome || a.correct == e.Correct
	a.keptUnit = a.keptUnit || magnitudeGap(float64(a.magnitude), float64(magnitudeOf(e.Elapsed))) <= maxMagnitudeGap
	return a
}

// add counts a sampled answer, after all comparisons.
func (r *repeatedAnswers) add(a repeatedAnswer) {
	if !a.found {
		r.missingTimes = append(r.missingTimes, a.time)
		return
	}
	r.found++
	r.regraded += oneIf(!a.keptOutcome)
	r.retagged += oneIf(!a.keptSkill)
	r.retimed += oneIf(!a.keptUnit)
}

func (r *repeatedAnswers) merge(o *repeatedAnswers) {
	r.found += o.found
	r.regraded += o.regraded
	r.retagged += o.retagged
	r.retimed += o.retimed
	r.missingTimes = append(r.missingTimes, o.missingTimes...)
}

// rewrites counts the sampled answers by what the new dataset did to them.
type rewrites struct{ missing, found, regraded, retagged, retimed int64 }

// count ignores the answers before the time from, which have left a sliding window.
func (r *repeatedAnswers) count(from int64) rewrites {
	c := rewrites{found: r.found, regraded: r.regraded, retagged: r.retagged, retimed: r.retimed}
	for _, time := range r.missingTimes {
		c.missing += oneIf(time >= from)
	}
	return c
}

func oneIf(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}

func (c rewrites) findings() []finding {
	if c.found == 0 {
		return nil
	}
	return []finding{
		c.finding(gateRate, "another outcome", c.regraded, maxRegraded),
		c.finding(gateSkills, "another skill ID", c.retagged, maxRetagged),
		c.finding(gateTimes, "a response time in another unit", c.retimed, maxRetimed),
	}
}

func (c rewrites) finding(gate, change string, changed int64, tolerance float64) finding {
	fraction := ratioOf(changed, c.found)
	return finding{
		gate:    gate,
		name:    "accepted answers with " + change,
		value:   fraction,
		bound:   max(tolerance, ratioOf(minRewritten, c.found)),
		notable: changed > minRewritten,
		text:    fmt.Sprintf("%s of the accepted answers now have %s", formatPercent(fraction), change),
	}
}

// withdrawalFinding treats withdrawn answers like regraded answers. withdrawn is Input.Withdrawn, which may include answers
// that were never accepted, so only as many count as are missing. The oldest answers count too, whatever the window.
func (r *repeatedAnswers) withdrawalFinding(withdrawn, baselineEvents int64) finding {
	missing := int64(len(r.missingTimes))
	if withdrawn <= 0 || missing == 0 {
		return finding{}
	}
	accepted := missing + r.found
	fraction := min(ratioOf(withdrawn, baselineEvents), ratioOf(missing, accepted))
	return finding{
		gate:    gateRate,
		name:    "accepted answers that newer records have withdrawn",
		value:   fraction,
		bound:   max(maxRegraded, ratioOf(minRewritten, accepted)),
		notable: fraction > ratioOf(minRewritten, accepted),
		text:    fmt.Sprintf("%s of the accepted answers now have a newer record that the job excludes", formatPercent(fraction)),
	}
}
