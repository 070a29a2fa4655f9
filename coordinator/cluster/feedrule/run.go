package feedrule

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// Run is a pipeline's run whose dataset could become the current dataset of a model. A backfill or a retraining is not a Run.
type Run struct {
	Level int // the cluster's feature level
	Feed  *wire.Feed
	Data  wire.FedDataset  // incomplete until the validation has succeeded
	Loss  wire.CountedLoss // the validation's count, or the zero value
	End   int64            // the end of the run's time range in Unix milliseconds, or 0

	Regular         bool // the run is not an experiment
	Validated       bool
	HasTraffic      bool // the run's version has all traffic
	Scheduled       bool // the run's pipeline has a schedule
	FeederScheduled bool // the feeding pipeline has a schedule for this model
	Continuing      bool // see Continues
}

// Claims reports whether the run's pipeline feeds the model once the run's version takes all traffic for the first time.
func (r *Run) Claims() bool {
	return r.Regular && (r.Scheduled || !r.FeederScheduled)
}

// Reclaims reports whether the run's pipeline feeds the model again, given that it made the version that has all traffic.
// Otherwise a pipeline that was rolled back or abandoned would stop the histories.
func (r *Run) Reclaims() bool {
	return r.Data.Guest && r.Regular && !r.FeederScheduled
}

// BecomesCurrent reports whether the run's dataset replaces the current dataset. now is in Unix milliseconds.
func (r *Run) BecomesCurrent(now int64) bool {
	switch {
	case !r.Validated, !r.IsNewer(), r.endsEarlier(now):
		return false
	case r.MayTakeOver():
		return r.KeepsAnswers()
	case r.Data.Guest:
		return r.HasTraffic && r.KeepsAnswers() && !r.IsServed()
	}
	return r.HasTraffic || r.KeepsAnswers()
}

// IsNewer reports whether the run is newer than the run of the current dataset.
func (r *Run) IsNewer() bool {
	return len(r.Feed.Datasets) == 0 || CompareAge(r.Data, r.Feed.Datasets[0]) > 0
}

// endsEarlier reports whether the run's time range ends before the current dataset's run, as it may for a catch-up run. It
// ignores a run that is dated after now, because the clock was then wrong.
func (r *Run) endsEarlier(now int64) bool {
	if r.End == 0 || len(r.Feed.Datasets) == 0 {
		return false
	}
	current := r.Feed.Datasets[0].JobAt
	return r.End < current && current <= now
}

// predecessor returns the dataset that the run's dataset would supersede, or else the newest of its course, or nil.
func (r *Run) predecessor() *wire.FedDataset {
	k := slices.IndexFunc(r.Feed.Datasets, func(old wire.FedDataset) bool { return hasAllReadersOf(&r.Data, &old) })
	// A version that was trained only on attempts fits any columns, so such a guest would hide the course's newest dataset.
	hidesNewest := r.Data.Guest && r.Data.HasOnlyAttempts() && r.Level >= featurelevel.RenamedPipelines
	if k < 0 || hidesNewest {
		k = slices.IndexFunc(r.Feed.Datasets, func(old wire.FedDataset) bool { return old.Course == r.Data.Course })
	}
	if k < 0 {
		return nil
	}
	return &r.Feed.Datasets[k]
}

// IsServed reports whether the feed already has the run's dataset.
func (r *Run) IsServed() bool {
	old := r.predecessor()
	return old != nil && r.Data.Dataset != "" && old.Dataset == r.Data.Dataset
}

// NeededCheck returns the comparison that must show that the run loses no answer, or nil if none is needed.
func (r *Run) NeededCheck() *wire.LossCheck {
	old := r.predecessor()
	if old == nil || old.Dataset == "" || old.Dataset == wire.ErasedFile || r.IsServed() {
		return nil
	}
	returnsToSource := old.Guest && r.Data.Upload == ""
	replacesUpload := old.Upload != r.Data.Upload && !returnsToSource
	if !r.Data.Guest && !replacesUpload {
		return nil
	}
	isStrict := r.Data.Guest && !r.MayTakeOver()
	return &wire.LossCheck{Dataset: old.Dataset, LossBasis: wire.LossBasis{Revision: old.Revision, Strict: isStrict}}
}

// KeepsAnswers reports whether the run is known to lose no answer that it must keep.
func (r *Run) KeepsAnswers() bool {
	check := r.NeededCheck()
	return check == nil || (r.Loss.Settles(check) && r.Loss.Answers == 0)
}
