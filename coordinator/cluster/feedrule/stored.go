package feedrule

import "cohort/coordinator/wire"

// This file has the rules for a pipeline's stored answers, from featurelevel.StoredRecords.

// Access says which record of stored answers an extraction may replace.
type Access int

// The values of Access.
const (
	ReadsOnly        Access = iota // a backfill or a benchmark
	ReadsUnlessFresh               // a one-off run under a schedule's name
	ReplacesSet                    // a regular run, or an experiment that overrides nothing under source, data or mask
	ReplacesSeries                 // any other experiment
)

// MayStore reports whether a run with this access can replace a record.
func (a Access) MayStore() bool { return a == ReplacesSet || a == ReplacesSeries }

// Extraction is a run that is about to read its source, with the records from which it may start. Each record may be nil.
type Extraction struct {
	Access      Access
	SubmitIndex uint64 // see wire.Reading
	Fresh       bool   // the job asks to discard the stored answers

	Set    *wire.LatestResult // the pipeline's set
	Series *wire.LatestResult // the series with the run's settings
	Newest *wire.LatestResult // the pipeline's newest series
	Feeder *wire.LatestResult // the answers of another pipeline that feeds the run's model and course
}

// Own returns the answers of the run's own pipeline that the run continues, or nil.
func (e Extraction) Own() *wire.LatestResult {
	switch {
	case e.Access == ReplacesSeries && hasAnswers(e.Series):
		return e.Series
	case e.Set != nil: // even an empty set hides the series, which may hold discarded answers
		return withAnswers(e.Set)
	}
	return withAnswers(e.Newest)
}

// MayInherit reports whether the pipeline has no answers that only it holds.
func (e Extraction) MayInherit() bool {
	return IsReplaceable(withAnswers(e.Set)) && IsReplaceable(e.Own())
}

// Start returns the record from which the run starts, or nil. If that is Feeder, the worker decides whether it fits.
func (e Extraction) Start() *wire.LatestResult {
	if e.Access == ReadsUnlessFresh && e.Fresh {
		return nil
	}
	if e.MayInherit() && Inherits(e.Own(), withAnswers(e.Feeder)) {
		return e.Feeder
	}
	return e.Own()
}

// IsSuperseded reports whether a run that was submitted later has stored the record that the run starts from or would replace.
// The run then only reads, because it would impose outdated settings.
func (e Extraction) IsSuperseded() bool {
	replaced := e.Set
	if e.Access == ReplacesSeries {
		replaced = e.Series
	}
	isNewer := func(r *wire.LatestResult) bool { return r != nil && r.SubmitIndex > e.SubmitIndex }
	return isNewer(replaced) || isNewer(e.Start())
}

// Stores reports whether the run's result replaces the record that Access names.
func (e Extraction) Stores() bool { return e.Access.MayStore() && !e.IsSuperseded() }

// Discards reports whether the run drops the answers from which it starts.
func (e Extraction) Discards() bool { return e.Fresh && e.Stores() }

// IsOutdated reports whether an unfinished extraction must start again, because another extraction has stored its result.
// Otherwise it would overwrite that result without having its answers, or bring back answers that were discarded.
func IsOutdated(unfinished, stored *wire.AnswerUse) bool {
	hasDiscarded := stored.Stored != nil && stored.Stored.Discard
	return unfinished.Line == stored.Line || (hasDiscarded && unfinished.From == stored.Line)
}

// StaysShared returns the value of wire.LatestResult.Shared for a run's result. An experiment adds nothing that must be kept to
// answers that another pipeline has.
func StaysShared(isRegular, continuesShared bool) bool { return continuesShared && !isRegular }

// FindOmittedJob returns the job of the newest series that is newer than the series that becomes a pipeline's set, or "".
func FindOmittedJob(chosen *wire.LatestResult, all []*wire.LatestResult) string {
	newest := chosen
	for _, series := range all {
		if series.ModifyIndex > newest.ModifyIndex {
			newest = series
		}
	}
	if newest == chosen {
		return ""
	}
	return newest.Job
}

// hasAnswers reports whether a record exists and has not lost its extraction to an erasure or a write-off.
func hasAnswers(r *wire.LatestResult) bool { return r != nil && r.Outputs["extraction"] != "" }

func withAnswers(r *wire.LatestResult) *wire.LatestResult {
	if !hasAnswers(r) {
		return nil
	}
	return r
}
