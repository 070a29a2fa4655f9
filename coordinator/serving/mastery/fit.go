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
		running.Go(func() { parts[k] = sumTracks(tracks[k*len(tracks)/len(parts):(k+1)*len(tracks)/len(parts)], rule) })
	}
	running.Wait()
	total := parts[0]
	for k := range parts[1:] {
		total.merge(&parts[1+k])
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

// sumTracks is the single-threaded part of sumMastered.
func sumTracks(tracks []Track, rule *Rule) sums {
	type count struct{ moments, correct int64 }
	s := sums{rows: make([]clusters, len(rule.thresholds.From))}
	student := make([]count, len(s.rows))
	for k := range tracks {
		t := &tracks[k]
		clear(student)
		var early, late count
		s.addCoverage(t.MasteredMoments(rule, func(row, answers int) {
			period := &early
			if answers >= lateAnswers {
				period = &late
			}
			for _, c := range [...]*count{&student[wire.MasteryRow(answers)], period} {
				c.moments++
				c.correct += int64(t.nextCorrect[row])
			}
		}))
		for row, c := range student {
			s.rows[row].add(c.moments, c.correct)
		}
		s.early.add(early.moments, early.correct)
		s.late.add(late.moments, late.correct)
		s.all.add(early.moments+late.moments, early.correct+late.correct)
	}
	return s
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
	p := &wire.MasteryPromise{Right: target, From: make([]float64, len(wire.MasteryRows()))}
	f := fitter{tracks: tracks, rule: rule.withThresholds(p), threads: threads, target: new(big.Rat).SetFloat64(target)}
	f.support.Students = int64(len(tracks))
	f.minAdded = f.target
	if !rule.thresholdsOnly {
		f.minAdded = new(big.Rat).Sub(f.target, big.NewRat(1, 10))
	}
	sparse := make([]bool, len(p.From))
	for row := range slices.Backward(p.From) {
		p.From[row], sparse[row] = f.fitRow(row)
	}
	for row := 1; row < len(p.From) && !rule.thresholdsOnly; row++ {
		if sparse[row] { // too few students for this row; reuse the previous row's threshold, which needed even fewer answers
			p.From[row] = p.From[row-1]
		}
	}
	return p, f.support
}

// LowerTarget searches for a target at which Fit finds a threshold, after Fit found none for the given target and
// returned support. It tries whole percentages in descending order, and returns the first that fits, or 0 if none does.
//
// support.Best itself rarely fits, because Fit requires statistical confidence, and because a lower target shortens
// the long run. It only limits the search.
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

// fitRow returns the lowest threshold for a row at which students reach the target, or 0 if there is none. It descends
// from the highest candidate and stops at the first failure. sparse is true if no candidate gave verdicts to enough
// students.
func (f *fitter) fitRow(row int) (lowest float64, sparse bool) {
	from := f.rule.thresholds.From
	var current clusters
	if !f.rule.thresholdsOnly {
		current = sumMastered(f.tracks, f.rule, f.threads).rows[row] // start from the verdicts that long runs of correct answers earn without any threshold
	}
	sparse = true
	for _, candidate := range slices.Backward(candidates[:]) {
		from[row] = candidate
		rows := sumMastered(f.tracks, f.rule, f.threads).rows
		added := clusters{moments: rows[row].moments - current.moments, correct: rows[row].correct - current.correct}
		current = rows[row]
		f.noteSupport(&current)
		enough := current.students >= MinStudents
		sparse = sparse && !enough
		switch {
		case added.moments <= 0:
		case current.confirms(f.target) && added.fractionCorrect().Cmp(f.minAdded) >= 0 && rowsKeepPromise(rows[row+1:], from[row+1:], f.target):
			lowest = candidate
		case enough && (lowest > 0 || f.rule.thresholdsOnly || current.fractionCorrect().Cmp(f.target) < 0):
			return lowest, false
		}
	}
	return lowest, sparse
}

func (f *fitter) noteSupport(c *clusters) {
	if c.students >= MinStudents {
		share, _ := c.fractionCorrect().Float64()
		f.support.Best = max(f.support.Best, share)
	}
}

// rowsKeepPromise reports whether each of the given rows still reaches the target, counting the verdicts carried over from
// earlier rows. A row without a threshold often has verdicts from only a few students, so it need not reach the target
// with statistical confidence.
func rowsKeepPromise(rows []clusters, thresholds []float64, target *big.Rat) bool {
	for k := range rows {
		c := &rows[k]
		if (thresholds[k] > 0 && !c.confirms(target)) || (c.students >= MinStudents && c.fractionCorrect().Cmp(target) < 0) {
			return false
		}
	}
	return true
}

// Measure reports how well a promise holds for the students in tracks.
func Measure(tracks []Track, rule *Rule, promise *wire.MasteryPromise, threads int) *wire.MasteryResult {
	m := NewMeasurement(rule, promise)
	m.Add(tracks, threads)
	return m.Result()
}

// Measurement is like Measure for students who are added in several steps.
type Measurement struct {
	rule    *Rule
	promise *wire.MasteryPromise
	total   *sums // nil until students are added
}

// NewMeasurement returns a measurement without students.
func NewMeasurement(rule *Rule, promise *wire.MasteryPromise) *Measurement {
	return &Measurement{rule: rule, promise: promise}
}

// Add adds students.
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
