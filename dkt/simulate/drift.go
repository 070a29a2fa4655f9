package simulate

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"

	"cohort/kernels"
)

// Drift is the standard deviation of the weekly change in the difficulties and learning gains that all learners share.
// The values revert to their mean, so the skills stay equally spread out and prediction becomes neither harder nor
// easier. The zero value means no drift.
type Drift struct {
	Skill float64 // change in a skill's difficulty, in logits; the difficulties have standard deviation 0.8
	Item  float64 // change in a problem's difficulty within its skill, in logits; these have standard deviation 0.3
	Gain  float64 // change in the log of a skill's learning gain; these logs approach standard deviation 0.5
}

// gainSpread is the long-run standard deviation of the logarithms of the skills' learning gains.
const gainSpread = 0.5

// maxWeeks limits the cost of simulating the drift and the range of learner ids.
const maxWeeks = 1 << 10

// check returns an error that lists everything invalid about the drift and the week.
func (d Drift) check(c Config, week int) error {
	var faults []error
	for _, f := range []struct {
		name         string
		value, limit float64
	}{{"skill drift", d.Skill, hardness}, {"item drift", d.Item, itemSpread}, {"gain drift", d.Gain, gainSpread}} {
		if !(f.value >= 0 && f.value <= f.limit) {
			faults = append(faults, fmt.Errorf("%s is %g; it must be from 0 to %g", f.name, f.value, f.limit))
		}
	}
	if week < 0 || week >= maxWeeks {
		faults = append(faults, fmt.Errorf("week is %d; it must be from 0 to %d", week, maxWeeks-1))
	} else if c.Students > math.MaxUint32/(week+1) {
		faults = append(faults, fmt.Errorf("with %d new students per week, the simulation has too many students by week %d", c.Students, week))
	}
	return errors.Join(faults...)
}

// Week generates the answers of one week, counted from 0. Each week has c.Students new learners,
// who give all their answers in it. Difficulties and gains are constant within a week and drift
// from one week to the next.
func Week(c Config, d Drift, week int, yield func(Answer) error) (Stats, error) {
	if err := errors.Join(c.Validate(), d.check(c, week)); err != nil {
		return Stats{}, fmt.Errorf("simulate: %w", err)
	}
	w := newWorld(c)
	w.drift(d, week)
	clock := int64(0)
	student := -1
	var pause *stream
	return w.learners(week*c.Students, func(a Answer) error {
		if a.Student != student {
			student = a.Student
			pause = newStream(c.Seed, streamClock, uint32(a.Student))
			clock = int64(pause.below(weekLength - sitting))
		}
		a.At = clock
		clock += int64(shortest + pause.below(longest-shortest))
		return yield(a)
	})
}

// Durations in milliseconds. sitting is the time reserved for a learner's answers: no learner starts later than
// weekLength − sitting, so all answers fall within the week. It suffices as long as Config.Answers is at most 180,
// since a learner gives at most 8 times that many.
const (
	weekLength = 7 * 24 * 3600_000
	sitting    = 24 * 3600_000
	shortest   = 10_000 // minimum time between two answers
	longest    = 60_000 // maximum time between two answers
)

// drift applies the given number of weeks of drift.
func (w *world) drift(d Drift, weeks int) {
	logs := make([]float64, len(w.gain))
	for week := range weeks {
		r := newStream(w.c.Seed, streamDrift, uint32(week))
		walkValues(r, w.skill, d.Skill, hardness)
		walkValues(r, w.item, d.Item, itemSpread)
		walkValues(r, logs, d.Gain, gainSpread)
	}
	for k, x := range logs {
		w.gain[k] = float64(w.gain[k] * kernels.Exp(x))
	}
}

// walkValues applies one week's random change, with standard deviation step, to each value. The standard deviation of
// the values stays at spread (an Ornstein–Uhlenbeck process sampled weekly).
func walkValues(r *stream, values []float64, step, spread float64) {
	share := float64(step / spread)
	keep := math.Sqrt(1 - float64(share*share))
	for k, v := range values {
		values[k] = float64(keep*v) + float64(step*r.normal())
	}
}

// WeekHeader names the columns that WriteWeek writes: those of WriteCSV, then the time in Unix
// milliseconds.
const WeekHeader = Header + ",time_ms"

// WriteWeek writes the answers of a week as a CSV event log. start is the beginning of the week in
// Unix milliseconds.
func WriteWeek(w io.Writer, c Config, d Drift, week int, start int64) (Stats, error) {
	timed := func(row []byte, a Answer) []byte {
		row = appendRow(row, a)
		row = append(row[:len(row)-1], ',') // replaces the newline
		return append(strconv.AppendInt(row, start+a.At, 10), '\n')
	}
	return writeLog(w, WeekHeader, timed, func(yield func(Answer) error) (Stats, error) { return Week(c, d, week, yield) })
}
