package extract

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// This file and series_details.go serve only feature levels below 27. There, each edit of the settings starts a series of
// extractions. The input "base" is the last extraction of the run's own series, and Assignment.Stored is the newest of any series.

// continueSeries is continueStored below feature level 27.
func (e edit) continueSeries(ctx context.Context) (r wire.TaskResult, err error) {
	if e.settings.Source.KeepsExpiredAnswers() && !e.a.Stored.Discard {
		if e.start, err = e.chooseSeries(ctx); err != nil {
			return r, err
		}
	}
	q := e.request
	q.env.Commit = func(ctx context.Context, plan string) (string, bool, error) {
		if plan == e.start.plan && e.start.base != "" { // committing the plan may complete the stage with the base's result
			if _, err := e.checkLoss(ctx, e.start.base); err != nil {
				return "", false, err
			}
		}
		return e.env.Commit(ctx, plan)
	}
	r, err = extractReadable(ctx, q)
	if err != nil || r.Skip != "" {
		return r, err
	}
	return e.reportLoss(ctx, r)
}

// chooseSeries starts from the newest extraction if the edit allows that, and otherwise from the run's own series.
func (e edit) chooseSeries(ctx context.Context) (s start, err error) {
	own := e.start.base
	canKeep, isSameSource, err := e.compareWithNewest(ctx)
	if err != nil {
		return s, err
	}
	needsConsent := !isSameSource || !canFilterStored(e.old, e.settings)
	switch takesNewest := canKeep && (!needsConsent || e.settings.Source.AcceptGap); {
	case takesNewest && isSameSource:
		s, err = e.startFrom(ctx, e.a.Stored.Hash, e.modeAfterEdit())
	case takesNewest:
		s, err = e.startFrom(ctx, e.a.Stored.Hash, readOther)
	case own != "" && e.a.Stage.Fresh:
		s, err = e.startFrom(ctx, own, readAgain)
	case own != "":
		s, err = e.startFrom(ctx, own, readNew)
	}
	s.canKeep = canKeep
	if s.base != own && hasDetailColumn(e.settings.Columns) {
		s.superseded = own
	}
	return s, err
}

// compareWithNewest reports whether the run could build on the newest extraction instead of its own series.
func (e edit) compareWithNewest(ctx context.Context) (canKeep, isSameSource bool, err error) {
	isOwn := e.start.base == e.a.Stored.Hash
	hasOtherMapping := len(mappingDifferences(e.old, e.settings, e.levels)) > 0
	hasLateFilter := !canFilterStored(e.old, e.settings) && !e.levels.lateFilters
	if isOwn || !e.old.Source.KeepsExpiredAnswers() || hasOtherMapping || hasLateFilter {
		return false, false, nil
	}
	if ok, err := e.supersedesBase(ctx); err != nil || !ok {
		return false, false, err
	}
	stored, err := lake.ReadExtraction(ctx, e.env.Blobs, e.a.Stored.Hash)
	if err != nil {
		return false, false, err
	}
	if canKeep, err = e.hasSameMask(ctx, stored); err != nil || !canKeep {
		return false, false, err
	}
	isSameSource, err = e.isSameSource(ctx, stored)
	return true, isSameSource, err
}

// supersedesBase reports whether the newest extraction has all answers of the base, which an earlier run with the current
// settings has left. A run with other settings in between may have dropped some.
func (e edit) supersedesBase(ctx context.Context) (bool, error) {
	if e.start.base == "" {
		return true, nil
	}
	if !hasSameSelection(e.old, e.settings) {
		return false, nil
	}
	ancestor, err := findAncestor(ctx, e.env.Blobs, e.a.Stored.Hash, e.start.base)
	return ancestor != nil, err
}

// returnsToEarlierSeries reports whether the job has returned to earlier settings, for example after a trial with another source.
func (e edit) returnsToEarlierSeries() bool {
	return e.start.base != "" && e.start.base != e.a.Stored.Hash
}

// mayLeaveNewestSeries reports whether such a job drops the answers of the newest series on purpose.
func (e edit) mayLeaveNewestSeries() bool {
	return e.returnsToEarlierSeries() && (e.settings.Source.AcceptGap || !hasSameAddress(e.old.Source, e.settings.Source))
}
