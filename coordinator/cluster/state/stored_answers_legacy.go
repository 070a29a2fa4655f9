package state

import (
	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// This file has the rules for stored answers below featurelevel.StoredRecords, where each edit of the settings starts a series.
// Apply needs them to replay old logs.

// rename relates a run to the feeding pipeline that it continues under another name.
type rename struct {
	feeder   lastReading
	inherits bool // the run starts from feeder.stored
	isEdited bool // other settings of the extraction have changed too
}

// findRename returns nil unless a run is from a renamed pipeline that has no stored answers of its own. facts may be nil, and
// line is the run's series of extractions.
func (v *View) findRename(facts *wire.RunFacts, line string) *rename {
	if facts == nil {
		return nil
	}
	feed, ok := v.Feed(nil, facts.Model)
	if !ok || feed.Pipeline == facts.Pipeline {
		return nil
	}
	series := v.latestResult(line)
	regular := v.findLastReading(facts.Pipeline).stored
	if !feedrule.IsReplaceable(series) || !feedrule.IsReplaceable(regular) {
		return nil
	}
	feeder := v.findLastReading(feed.Pipeline)
	if !feedrule.IsRenamed(*facts, feeder.facts) {
		return nil
	}
	return &rename{feeder: feeder, inherits: feedrule.Inherits(series, feeder.stored), isEdited: facts.Settings != feeder.facts.Settings}
}

// renameOf is findRename for a stored stage. It returns nil unless the stage is an extraction to which this file applies.
func (v *View) renameOf(s *wire.Stage) *rename {
	if s.Kind != stagekind.Extract || v.hasAnswerSets() {
		return nil
	}
	return v.findRename(v.storedFacts(s.Job), s.Line)
}

// continueRenamed gives a renamed pipeline the feeding pipeline's drift baseline and stored answers, before a stage's inputs are
// resolved. After an edit it copies only the baseline, because only the worker could tell whether the answers fit.
func (t *tx) continueRenamed(s *wire.Stage) {
	r := t.view().renameOf(s)
	if r == nil || t.view().IsBackfillRun(t.job(s.Job)) {
		return
	}
	j := t.job(s.Job)
	t.copyBaseline(j, r)
	if r.isEdited || s.Inputs[baseInput] == "" {
		return
	}
	if r.inherits {
		t.copyLatestResult(r.feeder.stored, s.Line)
		t.markShared(t.latestResult(s.Line))
	}
	if t.view().IsRegularRun(j) {
		t.markShared(r.feeder.stored)
	}
}

// copyBaseline keeps a rename from evading the drift check. Without stored answers, only a schedule needs the baseline, because
// no other job can take over without a promotion.
func (t *tx) copyBaseline(j *wire.Job, r *rename) {
	own := t.stage(j.ID, validateStage)
	former := t.stage(r.feeder.extract.Job, validateStage)
	if own == nil || former == nil {
		return
	}
	isNewSchedule := t.schedule(j.Name) != nil && t.latestResult(own.Line) == nil
	if r.inherits || isNewSchedule {
		t.copyLatestResult(t.latestResult(former.Line), own.Line)
	}
}

// isTrialOfRename reports whether a stage is an experiment's extraction that rests on the feeding pipeline's answers.
func (t *tx) isTrialOfRename(s *wire.Stage) bool {
	return t.job(s.Job).Role == wire.Experiment && t.view().renameOf(s) != nil
}
