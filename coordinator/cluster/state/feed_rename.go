package state

import (
	"cmp"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file implements "Renamed pipelines" in coordinator/serving/DESIGN.md.

// lastReading is the run from which a pipeline continues. It is zero if there is none.
type lastReading struct {
	facts   wire.RunFacts
	extract *wire.Stage
	stored  *wire.LatestResult // the latest result of the stage's series; nil for an upload
}

// findLastReading returns a pipeline's newest regular run that has data, or else its newest such experiment.
func (v *View) findLastReading(pipeline string) (found lastReading) {
	for _, j := range v.JobsNamed(nil, pipeline, 0) {
		extract, ok := v.Stage(nil, j.ID, extractStage)
		if !ok || v.IsBackfillRun(j) {
			continue
		}
		stored := v.latestResult(extract.Line)
		if stored == nil && extract.Status != wire.Done {
			continue
		}
		reading := lastReading{facts: v.factsOf(j), extract: extract, stored: stored}
		if v.IsRegularRun(j) {
			return reading
		}
		found = cmp.Or(found, reading)
	}
	return found
}

func (v *View) latestResult(line string) *wire.LatestResult {
	return (&tx{Txn: v.txn}).latestResult(line)
}

// continuesFeed returns the value of feedrule.Run.Continuing. If the feeding pipeline's jobs were deleted, its settings are
// unknown, so only the datasets can be compared.
func (v *View) continuesFeed(facts wire.RunFacts, feed *wire.Feed) bool {
	if v.Level() < featurelevel.RenamedPipelines || facts.Pipeline == feed.Pipeline {
		return false
	}
	feeder := v.findLastReading(feed.Pipeline)
	return feeder.extract == nil || feedrule.Continues(facts, feeder.facts)
}

// takeOverFeed lets a renamed pipeline feed a model, after its run has shown that it has the feeding pipeline's answers.
func (t *tx) takeOverFeed(feed *wire.Feed, pipeline string) {
	t.markShared(t.view().findLastReading(feed.Pipeline).stored)
	t.setFeed(feed.Model, func(f *wire.Feed) { f.Pipeline = pipeline })
}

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

// renameOf is findRename for a stored stage. It returns nil unless the stage is an extraction.
func (v *View) renameOf(s *wire.Stage) *rename {
	if s.Kind != stagekind.Extract {
		return nil
	}
	return v.findRename(v.storedFacts(s.Job), s.Line)
}

// continueRenamed gives a renamed pipeline the feeding pipeline's drift baseline and stored answers, before a stage's inputs are
// resolved. After an edit, only the worker can tell whether the answers fit, so storedExtraction passes them on instead.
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

// copyLatestResult makes a result, which may be nil, the latest result of another series. Both then name the same blobs.
func (t *tx) copyLatestResult(original *wire.LatestResult, line string) {
	if original == nil || line == "" {
		return
	}
	copied := *original
	copied.Line = line
	copied.CreateIndex = t.index
	copied.ModifyIndex = t.index
	t.put(tableLatestResults, &copied)
}

// markShared sets Shared in a result, which may be nil. It keeps ModifyIndex, which orders the extractions.
func (t *tx) markShared(latest *wire.LatestResult) {
	if latest == nil {
		return
	}
	shared := *latest
	shared.Shared = true
	t.put(tableLatestResults, &shared)
}

// isTrialOfRename reports whether a stage is an experiment's extraction that rests on the feeding pipeline's answers.
func (t *tx) isTrialOfRename(s *wire.Stage) bool {
	return t.job(s.Job).Role == wire.Experiment && t.view().renameOf(s) != nil
}

// feedSourceJobs returns the jobs from which renamed pipelines would continue.
func (v *View) feedSourceJobs() (ids []string) {
	if v.Level() < featurelevel.RenamedPipelines {
		return nil
	}
	for _, feed := range v.Feeds() {
		if feeder := v.findLastReading(feed.Pipeline); feeder.stored != nil {
			ids = append(ids, feeder.extract.Job)
		}
	}
	return ids
}
