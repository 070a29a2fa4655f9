package mastery

import (
	"math/big"
	"slices"
	"sync"

	"cohort/coordinator/wire"
)

const (
	// nextAnswers is the number of answers that a mastery promise covers. The promise is that a target fraction of the
	// next answers on a mastered skill are correct.
	nextAnswers = 3
	// MinStudents is the minimum number of students whose answers are needed to accept a threshold.
	MinStudents = 20
	// SampleStudents is the number of students at which training stops adding students to the sample for Fit.
	SampleStudents = 300
	// minTargetPercent is the lowest mastered.right that a job file accepts, in percent.
	minTargetPercent = 50
	// lateAnswers is the number of answers on a skill from which a verdict is counted in sums.late instead of
	// sums.early.
	lateAnswers = 6
)

// candidates lists the thresholds that the fit chooses from.
var candidates = [...]float64{.5, .6, .7, .75, .8, .85, .9, .95} //nolint:gochecknoglobals // a constant table

// sums counts the answers that students gave on skills that counted as mastered.
type sums struct {
	rows             []clusters // for each row of wire.MasteryRows
	all, early, late clusters
	Coverage
}

// sumMastered replays a rule on the tracks, and counts the answers on mastered skills.
func sumMastered(tracks []Track, rule *Rule, threads int) sums {
	parts := make([]sums, max(threads, 1))
	var running sync.WaitGroup
	for k := range parts {
		from := k * len(tracks) / len(parts)
		to := (k + 1) * len(tracks) / len(parts)
		running.Go(func() { parts[k] = sumTracks(tracks[from:to], rule) })
	}
	running.Wait()

	total := parts[0]
	for k := 1; k < len(parts); k++ {
		total.merge(&parts[k])
	}
	return total
}

func (s *sums) merge(other *sums) {
	for row := range s.rows {
		s.rows[row].merge(other.rows[row])
	}
	s.all.merge(other.all)
	s.early.merge(other.early)
	s.late.merge(other.late)
	s.addCoverage(other.Coverage)
}

func (s *sums) addCoverage(c Coverage) {
	s.Practised += c.Practised
	s.Earned += c.Earned
	s.Unchecked += c.Unchecked
}

// sumTracks is the single-threaded part of sumMastered. It first counts each student's moments separately, because each
// student is one statistical cluster.
func sumTracks(tracks []Track, rule *Rule) sums {
	total := sums{rows: make([]clusters, len(rule.thresholds.From))}
	byRow := make([]momentCount, len(total.rows)) // the current student's counts for each row of wire.MasteryRows
	for k := range tracks {
		track := &tracks[k]
		clear(byRow)
		var early, late momentCount
		coverage := track.MasteredMoments(rule, func(historyRow, answers int) {
			correct := track.nextCorrect[historyRow]
			byRow[wire.MasteryRow(answers)].add(correct)
			if answers >= lateAnswers {
				late.add(correct)
			} else {
				early.add(correct)
			}
		})

		total.addCoverage(coverage)
		for row, count := range byRow {
			total.rows[row].add(count.moments, count.correct)
		}
		total.early.add(early.moments, early.correct)
		total.late.add(late.moments, late.correct)
		total.all.add(early.moments+late.moments, early.correct+late.correct)
	}
	return total
}

// momentCount counts one student's moments (see clusters), and the correct answers that they contribute.
type momentCount struct{ moments, correct int64 }

func (c *momentCount) add(correct int8) {
	c.moments++
	c.correct += int64(correct)
}

// fitter holds the state of Fit.
type fitter struct {
	tracks  []Track
	rule    *Rule // with the thresholds that have been fitted so far
	threads int
	target  *big.Rat
	// minAdded limits how far strong students can compensate for weak students. Lowering a threshold adds positive
	// verdicts, and at least this fraction of the answers after those added verdicts must be correct.
	minAdded *big.Rat
	support  wire.MasterySupport
}

// Fit returns the lowest mastery thresholds at which students answer the target fraction of their next questions
// correctly. There is one threshold for each row of wire.MasteryRows, which groups skills by the student's number of
// answers. A positive verdict carries over into later rows but never into earlier rows, so the rows are fitted from
// last to first.
func Fit(tracks []Track, rule *Rule, target float64, threads int) (*wire.MasteryPromise, wire.MasterySupport) {
	promise := &wire.MasteryPromise{Right: target, From: make([]float64, len(wire.MasteryRows()))}
	f := fitter{
		tracks:  tracks,
		rule:    rule.withThresholds(promise),
		threads: threads,
		target:  new(big.Rat).SetFloat64(target),
		support: wire.MasterySupport{Students: int64(len(tracks))},
	}
	// The added verdicts may miss the target by 10 percentage points.
	f.minAdded = new(big.Rat).Sub(f.target, big.NewRat(1, 10))

	sparse := make([]bool, len(promise.From))
	for row := range slices.Backward(promise.From) {
		promise.From[row], sparse[row] = f.fitRow(row)
	}
	for row := 1; row < len(promise.From); row++ {
		if sparse[row] { // too few students for this row; reuse the previous row's threshold, which needed even fewer answers
			promise.From[row] = promise.From[row-1]
		}
	}
	return promise, f.support
}

// LowerTarget searches for a lower target at which Fit finds a threshold. Call it after Fit has found none for target,
// and pass the support that Fit returned. It tries whole percentages in descending order, and returns the first that
// fits, or 0 if none does.
//
// The search starts at support.Best, the highest accuracy that Fit observed. That value itself rarely fits, because Fit
// requires statistical confidence, and because a lower target shortens the long run.
func LowerTarget(tracks []Track, rule *Rule, target float64, support wire.MasterySupport, threads int) float64 {
	for percent := int(100 * support.Best); percent >= minTargetPercent; percent-- {
		lower := float64(percent) / 100
		if lower >= target {
			continue
		}
		promise, _ := Fit(tracks, rule, lower, threads)
		if promise.HasThreshold() {
			return lower
		}
	}
	return 0
}

// fitRow returns the lowest threshold for a row at which students reach the target, or 0 if there is none. sparse is
// true if no candidate gave verdicts to enough students.
//
// It tries the candidates in descending order. A candidate is accepted if the row confirms the target, the verdicts
// that it adds reach f.minAdded, and the later rows keep the promise. fitRow leaves the last tried candidate in f.rule,
// so the caller must store the result there.
func (f *fitter) fitRow(row int) (lowest float64, sparse bool) {
	thresholds := f.rule.thresholds.From
	// Start from the verdicts that long runs of correct answers earn without any threshold.
	current := sumMastered(f.tracks, f.rule, f.threads).rows[row]

	sparse = true
	for _, candidate := range slices.Backward(candidates[:]) {
		thresholds[row] = candidate // changes f.rule
		rows := sumMastered(f.tracks, f.rule, f.threads).rows
		added := clusters{moments: rows[row].moments - current.moments, correct: rows[row].correct - current.correct}
		current = rows[row]
		f.noteSupport(&current)
		hasEnoughStudents := current.students >= MinStudents
		if hasEnoughStudents {
			sparse = false
		}
		if added.moments <= 0 {
			continue // the candidate adds no verdicts
		}

		rowHolds := current.confirms(f.target) && !added.isBelow(f.minAdded)
		if rowHolds && rowsKeepPromise(rows[row+1:], thresholds[row+1:], f.target) {
			lowest = candidate
			continue
		}
		if !hasEnoughStudents {
			continue // a lower candidate may include enough students
		}
		// The candidate has failed with enough students. Continue only if none was accepted yet and the row reaches the
		// target, because a lower candidate adds answers that may confirm it.
		if lowest > 0 || current.isBelow(f.target) {
			return lowest, false
		}
	}
	return lowest, sparse
}

// noteSupport records the highest fraction of correct answers that enough students have reached.
func (f *fitter) noteSupport(c *clusters) {
	if c.students >= MinStudents {
		fraction, _ := c.fractionCorrect().Float64()
		f.support.Best = max(f.support.Best, fraction)
	}
}

// rowsKeepPromise reports whether each of the given rows still reaches the target, counting the verdicts carried over from
// earlier rows. A row without a threshold often has verdicts from only a few students, so it need not reach the target
// with statistical confidence.
func rowsKeepPromise(rows []clusters, thresholds []float64, target *big.Rat) bool {
	for k := range rows {
		row := &rows[k]
		if thresholds[k] > 0 && !row.confirms(target) {
			return false
		}
		if row.students >= MinStudents && row.isBelow(target) {
			return false
		}
	}
	return true
}

// Measurement reports how well a promise holds for students, who may be added in several steps.
type Measurement struct {
	rule    *Rule
	promise *wire.MasteryPromise
	total   *sums // nil until students are added
}

// NewMeasurement returns a measurement without students.
func NewMeasurement(rule *Rule, promise *wire.MasteryPromise) *Measurement {
	return &Measurement{rule: rule, promise: promise}
}

// Add adds students to the measurement. It does nothing if the promise has no threshold.
func (m *Measurement) Add(tracks []Track, threads int) {
	if !m.promise.HasThreshold() {
		return
	}
	s := sumMastered(tracks, m.rule.withThresholds(m.promise), threads)
	if m.total == nil {
		m.total = &s
	} else {
		m.total.merge(&s)
	}
}

// Result reports how well the promise holds for the added students.
func (m *Measurement) Result() *wire.MasteryResult {
	r := &wire.MasteryResult{MasteryPromise: *m.promise}
	s := m.total
	if s == nil {
		return r
	}
	r.Students = s.all.students
	r.Answers = nextAnswers * s.all.moments
	r.Correct = s.all.correct
	r.Early = s.early.check()
	r.Late = s.late.check()
	r.Practised = s.Practised
	r.Earned = s.Earned
	r.Unchecked = s.Unchecked
	return r
}
