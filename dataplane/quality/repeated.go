package quality

import (
	"fmt"
	"hash/fnv"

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

// repeatedAnswers looks for a sample of the accepted answers in the new dataset. An export should repeat them unchanged.
type repeatedAnswers struct {
	stride  uint64                    // one in this many answers is sampled
	answers map[uint64]repeatedAnswer // by answerKey
}

// repeatedAnswer is an accepted answer. Several events can share its key, and a field is kept if any of them agrees.
type repeatedAnswer struct {
	time      int64
	skill     uint32
	correct   bool
	magnitude uint8 // see magnitudeOf

	found, keptSkill, keptOutcome, keptUnit bool
}

func newRepeatedAnswers(events int64) repeatedAnswers {
	return repeatedAnswers{stride: uint64(events/maxRepeated + 1), answers: map[uint64]repeatedAnswer{}}
}

// answerKey identifies an answer by its student, time and item. It omits the ID, which some exports renumber.
func answerKey(e *dataplane.Event) uint64 {
	const multiplier = 0x9e3779b97f4a7c15 // Fibonacci hashing
	key := (hashText(e.Student) ^ uint64(e.Time)) * multiplier
	key = (key ^ hashText(e.Item)) * multiplier
	return key ^ (key >> 32)
}

func hashText(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // a hash never fails
	return h.Sum64()
}

func (r *repeatedAnswers) addAccepted(key uint64, e *dataplane.Event, skill uint32) {
	if key%r.stride == 0 {
		r.answers[key] = repeatedAnswer{time: e.Time, skill: skill, correct: e.Correct, magnitude: magnitudeOf(e.Elapsed)}
	}
}

// match compares an event of the new dataset with its accepted copy, if the sample has a copy.
func (r *repeatedAnswers) match(e *dataplane.Event, skill uint32) {
	key := answerKey(e)
	a, ok := r.answers[key]
	if !ok {
		return
	}
	a.found = true
	a.keptSkill = a.keptSkill || a.skill == skill
	a.keptOutcome = a.keptOutcome || a.correct == e.Correct
	a.keptUnit = a.keptUnit || magnitudeGap(float64(a.magnitude), float64(magnitudeOf(e.Elapsed))) <= maxMagnitudeGap
	r.answers[key] = a
}

// rewrites counts the sampled answers by what the new dataset did to them.
type rewrites struct{ missing, found, regraded, retagged, retimed int64 }

// count ignores the answers before the time from, which have left a sliding window.
func (r *repeatedAnswers) count(from int64) (c rewrites) {
	for _, a := range r.answers {
		if !a.found {
			c.missing += oneIf(a.time >= from)
			continue
		}
		c.found++
		c.regraded += oneIf(!a.keptOutcome)
		c.retagged += oneIf(!a.keptSkill)
		c.retimed += oneIf(!a.keptUnit)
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
