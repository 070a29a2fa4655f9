package itemreport

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"cohort/coordinator/wire"
)

const (
	// MinStudents is the number of students below which an item gets no finding.
	MinStudents = 20
	// The minimum probability of a wrong key for the finding "probably a wrong answer key", and for the finding "worth
	// checking".
	probable, worthChecking = 0.8, 0.07
	// falseDiscoveries is the expected fraction of false findings about discrimination and about changes.
	falseDiscoveries = 0.05
	// An item is reported as not distinguishing strong from weak students if its estimated slope is below lowSlope/2,
	// and significantly below lowSlope.
	lowSlope = 0.6
	// An item counts as changed if its easiness has moved by significantly more than largeChange logits.
	largeChange = 1.0
	// An item whose key was probably wrong stays worth checking until clearingStudents later students have answered it.
	clearingStudents = 100
)

// The ranks of the kinds of finding, from the least to the most urgent.
const (
	rankFlat = iota + 1
	rankChanged
	rankSuspect
	rankWrongKey
)

// Finding is the report on one item.
type Finding struct {
	Item string
	wire.ItemReport

	periods []period
	changes []change // possible change points, from findChangePoints
	keyTest *keyTest // the test with the prior of the item's skill; nil if the item has too few students
	rank    int      // urgency of the kind of finding; 0 if there is no finding
	score   float64  // strength among findings of the same kind; higher is stronger
}

// Analyze returns the reports on all items, with the strongest findings first. live may be nil.
func Analyze(trained, live *Counts) []*Finding {
	all := describeItems(trained, live)
	tested := slices.DeleteFunc(slices.Clone(all), func(f *Finding) bool { return f.Students < MinStudents })

	// A later test overwrites an earlier test's finding, so the most urgent kind comes last. findWrongKeys also needs
	// the change points that findChanges sets.
	findFlatItems(tested)
	findChanges(tested)
	findWrongKeys(tested)

	slices.SortFunc(all, func(a, b *Finding) int {
		return cmp.Or(
			cmp.Compare(b.rank, a.rank),
			cmp.Compare(b.score, a.score),
			cmp.Compare(b.Students, a.Students),
			cmp.Compare(a.Item, b.Item),
		)
	})
	return all
}

// describeItems merges each item's counts from all sources, and computes the item's statistics. Sources may be nil.
func describeItems(sources ...*Counts) (all []*Finding) {
	byID := map[string]*Finding{}
	for _, counts := range sources {
		if counts == nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(counts.Items)) {
			item := counts.Items[id]
			f := byID[id]
			if f == nil {
				f = &Finding{Item: item.Name, ItemReport: wire.ItemReport{Skill: item.Skill}}
				byID[id] = f
				all = append(all, f)
			}
			f.Answers += item.Answers
			f.periods = append(f.periods, item.Periods...)
		}
	}

	for _, f := range all {
		t := tableOf(f.periods)
		students, _ := t.total()
		easiness := t.easiness()
		difficulty := estimate{value: -easiness.value, stdErr: easiness.stdErr}
		f.Students = int64(students)
		f.Correct = t.fractionCorrect()
		f.ByAbility = t.byAbility()
		f.Difficulty = difficulty.interval()
		f.Discrimination = t.slope().interval()
	}
	return all
}

// setFinding replaces the finding on an item. A higher rank is more urgent. from is the first period after a change, or 0 if
// nothing changed.
func (f *Finding) setFinding(kind string, rank int, score float64, from int) {
	f.Finding = kind
	f.rank = rank
	f.score = score
	f.Reason = explainFinding(kind, f.periods, from)
	texts := map[string]string{
		wire.ItemWrongKey: "probably a wrong answer key",
		wire.ItemSuspect:  "worth checking",
		wire.ItemEasier:   "has become much easier",
		wire.ItemHarder:   "has become much harder",
		wire.ItemFlat:     "does not distinguish strong from weak students",
	}
	f.Text = texts[kind]
	f.Since = ""
	if from > 0 {
		f.Since = f.periods[from].date()
	}
	if f.Since != "" {
		f.Text += " since " + f.Since
	}
}

// findWrongKeys sets each item's probability of a wrong answer key, and reports the items for which it is high. It also
// reports an item for which hasNoCorrectAnswers holds, an item whose key was probably wrong until recently, and a flat item
// on which strong students do significantly worse than weak students.
func findWrongKeys(items []*Finding) {
	baseTest := newKeyTest()
	prior := newEasinessPrior(items)
	testsBySkill := map[string]*keyTest{}
	for skill, center := range prior.centers {
		testsBySkill[skill] = baseTest.withPrior(center, prior.spread)
	}
	for _, f := range items {
		f.keyTest = testsBySkill[f.Skill]
		logOdds, from := f.keyTest.logOddsOfWrongKey(f.periods, f.changes)
		f.WrongKey = sigmoid(logOdds)
		switch {
		case isKeyProbablyWrong(logOdds, f.periods[from:]):
			f.setFinding(wire.ItemWrongKey, rankWrongKey, logOdds, from)
		case f.WrongKey >= worthChecking:
			f.setFinding(wire.ItemSuspect, rankSuspect, logOdds, from)
		case f.wasKeyRecentlyWrong():
			f.setFinding(wire.ItemSuspect, rankSuspect, logOdds, 0)
			f.Reason = "The key looked wrong, but may have been corrected. " + f.Reason
		case f.Finding == wire.ItemFlat && f.Discrimination.High < 0:
			f.setFinding(wire.ItemSuspect, rankSuspect, logOdds, 0)
		}
	}
}

// wasKeyRecentlyWrong reports whether the key was probably wrong at a change point that fewer than clearingStudents follow.
func (f *Finding) wasKeyRecentlyWrong() bool {
	for k, c := range f.changes {
		later := tableOf(f.periods[c.from:])
		if students, _ := later.total(); students >= clearingStudents {
			continue
		}
		earlier := f.periods[:c.from]
		logOdds, from := f.keyTest.logOddsOfWrongKey(earlier, f.changes[:k])
		if isKeyProbablyWrong(logOdds, earlier[from:]) {
			return true
		}
	}
	return false
}

// isKeyProbablyWrong decides the finding wire.ItemWrongKey. periods has the answers since the key broke.
func isKeyProbablyWrong(logOdds float64, periods []period) bool {
	return sigmoid(logOdds) >= probable || hasNoCorrectAnswers(periods)
}

// RemainsAfter reports whether the item's finding remains if its answers before a time, and its undated answers, are excluded.
// That is the case if no answer is excluded, or if the later answers alone show a wrong key. The counts have only days, so a
// period that begins on the day of that time counts as excluded.
func (f *Finding) RemainsAfter(until time.Time) bool {
	if f.Finding == "" || f.keyTest == nil {
		return false
	}
	later := slices.DeleteFunc(slices.Clone(f.periods), func(p period) bool { return p.start().Before(until) })
	if len(later) == len(f.periods) {
		return true
	}
	t := tableOf(later)
	if students, _ := t.total(); students < MinStudents {
		return false
	}
	logOdds, from := f.keyTest.logOddsOfWrongKey(later, findChangePoints(later))
	return isKeyProbablyWrong(logOdds, later[from:])
}

// hasNoCorrectAnswers reports whether many students have answered, and none of them correctly. In a catalogue with very hard items,
// the key test cannot tell such an item from a sound one, but a teacher must look at it in either case.
func hasNoCorrectAnswers(periods []period) bool {
	const minStudents = 50
	t := tableOf(periods)
	students, correct := t.total()
	return students >= minStudents && correct == 0
}

// selectSignificant returns the indexes of the p-values that are significant under the procedure of Benjamini and
// Hochberg (1995). The procedure limits the expected fraction of false discoveries to falseDiscoveries.
func selectSignificant(pValues []float64) (indexes []int) {
	largestSignificant := -1.0
	for k, p := range slices.Sorted(slices.Values(pValues)) {
		threshold := falseDiscoveries * float64(k+1) / float64(len(pValues))
		if p <= threshold {
			largestSignificant = p
		}
	}
	for k, p := range pValues {
		if p <= largestSignificant {
			indexes = append(indexes, k)
		}
	}
	return indexes
}

// findFlatItems reports the items that do not distinguish strong from weak students. For each item whose estimated
// slope is below lowSlope/2, it runs a one-sided test of whether the true slope is below lowSlope.
func findFlatItems(items []*Finding) {
	pValues := make([]float64, len(items))
	for k, f := range items {
		slope := f.Discrimination
		pValues[k] = 1
		if slope.Value < lowSlope/2 {
			standardError := (slope.High - slope.Value) / z95
			pValues[k] = upperTail((lowSlope - slope.Value) / standardError)
		}
	}
	for _, k := range selectSignificant(pValues) {
		items[k].setFinding(wire.ItemFlat, rankFlat, -pValues[k], 0)
	}
}

// findChanges sets each item's possible change points, and reports the items that have become much easier or harder. It
// tests whether an item's most significant change of easiness exceeds largeChange.
func findChanges(items []*Finding) {
	pValues := make([]float64, len(items))
	strongest := make([]change, len(items))
	for k, f := range items {
		pValues[k] = 1
		f.changes = findChangePoints(f.periods)
		if len(f.changes) == 0 {
			continue
		}
		strongest[k] = slices.MaxFunc(f.changes, func(a, b change) int { return cmp.Compare(a.z(), b.z()) })
		z := (math.Abs(strongest[k].value) - largeChange) / strongest[k].stdErr
		comparisons := 2 * float64(len(f.periods)) // Bonferroni correction for two directions and all periods
		pValues[k] = min(1, comparisons*upperTail(z))
	}

	for _, k := range selectSignificant(pValues) {
		kind := wire.ItemHarder
		if strongest[k].value > 0 {
			kind = wire.ItemEasier
		}
		items[k].setFinding(kind, rankChanged, -pValues[k], strongest[k].from)
	}
}

// change is an item's easiness in periods[from:] minus its easiness in periods[:from].
type change struct {
	estimate
	from int
}

// findChangePoints returns the boundaries between periods at which the easiness or the slope may have changed, in order
// of time. A boundary qualifies if both sides have at least MinStudents students, and either value differs between them
// by more than minZ standard errors. The result always holds the change of easiness.
func findChangePoints(periods []period) (changes []change) {
	const minZ = 2.0
	for from := 1; from < len(periods); from++ {
		before := tableOf(periods[:from])
		after := tableOf(periods[from:])
		studentsBefore, _ := before.total()
		studentsAfter, _ := after.total()
		if min(studentsBefore, studentsAfter) < MinStudents {
			continue
		}

		easinessChange := after.easiness().minus(before.easiness())
		isCandidate := easinessChange.z() > minZ
		if !isCandidate {
			slopeChange := after.slope().minus(before.slope())
			isCandidate = slopeChange.z() > minZ
		}
		if isCandidate {
			changes = append(changes, change{estimate: easinessChange, from: from})
		}
	}
	return changes
}
