package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// maxSpans is the maximum length of Stage.Ran. Beyond it, the two oldest spans are merged into one with the same total
// duration.
const maxSpans = 16

// A span of Stage.Ran is a pair of Unix milliseconds with these indexes. The end of an open span is 0.
const (
	spanStart = 0
	spanEnd   = 1
)

// noteRunning opens a span in Stage.Ran when a stage starts running, and closes the span when the stage stops.
func (t *tx) noteRunning(s *wire.Stage) {
	count := len(s.Ran)
	hasOpenSpan := count > 0 && s.Ran[count-1][spanEnd] == 0
	isRunning := s.Status == wire.Running
	// The spans are up to date if a running stage has an open span, or another stage has none.
	if hasOpenSpan == isRunning || t.level() < featurelevel.RunTimes {
		return
	}

	s.Ran = slices.Clone(s.Ran)
	if hasOpenSpan {
		s.Ran[count-1][spanEnd] = max(t.now, 1) // 0 would leave the span open
		return
	}
	if count == 0 {
		start := cmp.Or(s.Started, t.now) // the stage may have started before the cluster reached featurelevel.RunTimes
		s.Ran = [][2]int64{{start, 0}}
		return
	}
	if count == maxSpans { // merge the oldest span into the next
		oldestDuration := s.Ran[0][spanEnd] - s.Ran[0][spanStart]
		s.Ran[1][spanStart] -= oldestDuration
		s.Ran = s.Ran[1:]
	}
	s.Ran = append(s.Ran, [2]int64{t.now, 0})
}

// addInactiveTime adds the time since a job's end to Job.Inactive, when the job is retried.
func (t *tx) addInactiveTime(j *wire.Job) {
	if t.level() < featurelevel.InactiveTime {
		return
	}
	since := max(j.Ended, j.Submitted) // a copy of a job was submitted after the original ended
	j.Inactive += max(0, t.now-since)  // a new leader's clock may be behind
}

// TimeSpent splits a job's elapsed time, from submission to its end or to now, into working and waiting time in
// milliseconds. A job is working while any stage runs. Otherwise it is waiting. The time between an end of the job and
// its retry counts as neither.
func (v *View) TimeSpent(j *wire.Job, now int64) (worked, waited int64) {
	end := max(cmp.Or(j.Ended, now), j.Submitted)
	countedUntil := j.Submitted // stages overlap, and their common time must be counted once
	for _, span := range v.runningSpans(j.ID, end) {
		start := max(span[spanStart], countedUntil)
		worked += max(0, span[spanEnd]-start)
		countedUntil = max(countedUntil, span[spanEnd])
	}
	elapsed := end - j.Submitted
	return worked, max(0, elapsed-worked-j.Inactive)
}

// runningSpans returns the spans in which a job's stages ran, ordered by start. Spans that are open or that end after
// the given time are cut off at that time.
func (v *View) runningSpans(job string, end int64) (spans [][2]int64) {
	for s := range eachRecord[wire.Stage](v, tableStages, "order", job) {
		ran := s.Ran
		if ran == nil && s.Started > 0 && s.Status != wire.Pending { // the stage ran before the cluster reached featurelevel.RunTimes
			ran = [][2]int64{{s.Started, s.Ended}}
		}
		for _, span := range ran {
			if span[spanEnd] == 0 || span[spanEnd] > end {
				span[spanEnd] = end
			}
			spans = append(spans, span)
		}
	}
	slices.SortFunc(spans, func(a, b [2]int64) int { return cmp.Compare(a[spanStart], b[spanStart]) })
	return spans
}
