package feedrule

import "cohort/coordinator/wire"

// clockShift is the time by which daylight saving changes a window of calendar days, in milliseconds. One window may be an hour
// longer than usual, and another an hour shorter.
const clockShift = 2 * 60 * 60 * 1000

// IsRenamed reports whether a run is from another pipeline than a run of the feeding pipeline, but has its model, course,
// source, columns and mask key.
func IsRenamed(run, feeder wire.RunFacts) bool {
	return ServesSameCourse(run, feeder) && run.Source == feeder.Source
}

// ServesSameCourse reports whether a run is from another pipeline than a run of the feeding pipeline, but has its model and course.
func ServesSameCourse(run, feeder wire.RunFacts) bool {
	return run.Pipeline != feeder.Pipeline && run.Model == feeder.Model && run.Course == feeder.Course
}

// Continues reports whether a run is from the renamed feeding pipeline, and has not shortened its moving window.
func Continues(run, feeder wire.RunFacts) bool {
	keepsWindow := run.Window == 0 || (feeder.Window != 0 && run.Window >= feeder.Window-clockShift)
	return IsRenamed(run, feeder) && keepsWindow
}

// MayTakeOver reports whether the run's pipeline feeds the model as soon as the run's dataset becomes current. That needs no
// promotion, but the run must lose no answer.
func (r *Run) MayTakeOver() bool {
	hasSameReaders := len(r.Feed.Datasets) == 0 || hasAllReadersOf(&r.Data, &r.Feed.Datasets[0])
	return r.Continuing && r.Regular && r.Scheduled && !r.FeederScheduled && hasSameReaders
}

// IsReplaceable reports whether a pipeline may give up its latest extraction, which may be nil, for that of the feeding pipeline.
func IsReplaceable(own *wire.LatestResult) bool { return own == nil || own.Shared }

// Inherits reports whether a renamed pipeline starts from the feeding pipeline's latest extraction instead of its own. Either
// may be nil.
func Inherits(own, feeder *wire.LatestResult) bool {
	if feeder == nil || !IsReplaceable(own) {
		return false
	}
	return own == nil || own.ModifyIndex < feeder.ModifyIndex
}
