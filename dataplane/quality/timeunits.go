package quality

import (
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
)

const (
	// maxMagnitudeGap is the largest plausible change of response times, in powers of two. A change between seconds and
	// milliseconds is 10.
	maxMagnitudeGap = 5
	// minUnitAnswers is the number of answers that shows a change of unit.
	minUnitAnswers = 50
)

// magnitudeOf returns the number of binary digits of a response time, or 0 if the time is unknown.
func magnitudeOf(elapsed int64) uint8 { return uint8(bits.Len64(uint64(elapsed))) }

// magnitudeGap returns the distance between two magnitudes, or 0 if either is unknown.
func magnitudeGap(a, b float64) float64 {
	if a == 0 || b == 0 {
		return 0
	}
	return math.Abs(a - b)
}

// durations sums the magnitudes of the known response times.
type durations struct{ n, sum int64 }

func (d *durations) add(magnitude uint8) {
	d.n += oneIf(magnitude > 0)
	d.sum += int64(magnitude)
}

// testResponseTimes detects response times in another unit.
func (b *Baseline) testResponseTimes(all []*newAnswer) finding {
	var now durations
	for _, a := range all {
		now.add(a.magnitude)
	}
	if min(now.n, b.durations.n) < minUnitAnswers || len(groupByStudent(all)) < minTestStudents {
		return finding{}
	}
	gap := magnitudeGap(ratioOf(now.sum, now.n), ratioOf(b.durations.sum, b.durations.n))
	return finding{
		gate:  gateTimes,
		name:  "change of the response times, in powers of two",
		value: gap,
		bound: maxMagnitudeGap,
		text:  fmt.Sprintf("response times have changed by a factor of about %d (see data.columns.elapsed_unit)", int64(1)<<int(math.Round(gap))),
	}
}

// timeUnits finds the days whose timestamps have the wrong unit. The other gates miss such a day in a large dataset,
// because its few events are quarantined or lie outside the run's bounds.
type timeUnits struct {
	limits limits
	// facts is nil if they are not known yet. The days are then not counted, which matters only if a later time had a wrong unit.
	facts         *Facts
	dated, scaled map[int64]int64 // by day: the later events with the right unit, and with a wrong unit
	lastScaled    int64           // the newest time that had a wrong unit, after its correction
}

func newTimeUnits(l limits) *timeUnits {
	return &timeUnits{limits: l, dated: map[int64]int64{}, scaled: map[int64]int64{}}
}

func (u *timeUnits) add(t int64) {
	counts := u.dated
	if !u.limits.isDate(t) {
		counts = u.scaled
		t = u.rescale(t)
		u.lastScaled = max(u.lastScaled, t)
	}
	if u.facts != nil && t > u.facts.Since {
		counts[t/day]++
	}
}

func (u *timeUnits) merge(o *timeUnits) {
	for d, n := range o.dated {
		u.dated[d] += n
	}
	for d, n := range o.scaled {
		u.scaled[d] += n
	}
	u.lastScaled = max(u.lastScaled, o.lastScaled)
}

// rescale returns the date before the run that t means in another unit, or 0 if there is no such date.
func (u *timeUnits) rescale(t int64) int64 {
	for _, factor := range [...]int64{1e3, 1e6} {
		if t/factor >= u.limits.early && t/factor <= u.limits.at {
			return t / factor
		}
		if t >= u.limits.early/factor && t <= u.limits.at/factor {
			return t * factor
		}
	}
	return 0
}

func (u *timeUnits) findings() (found []finding) {
	for _, d := range slices.Sorted(maps.Keys(u.scaled)) {
		found = append(found, finding{
			gate:  gateTimes,
			name:  "timestamps of one day in another unit",
			value: float64(u.scaled[d]),
			bound: float64(max(u.dated[d], minUnitAnswers)),
			text:  fmt.Sprintf("%s of %s have another unit (see data.columns.time_unit)", plural(u.scaled[d], "timestamp"), formatDate(d*day)),
		})
	}
	return found
}

// testDates detects a dataset that has lost the dates that its baseline had.
func testDates(c clockCount) finding {
	fraction := ratioOf(c.all-c.within, c.all)
	return finding{
		gate:  gateTimes,
		name:  "times that are not dates",
		value: fraction,
		bound: 0.5,
		text:  fmt.Sprintf("the accepted data has dates, but %s of the times now are not dates (see data.columns.time_unit)", formatPercent(fraction)),
	}
}
