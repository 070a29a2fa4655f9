package state

import (
	"cmp"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file implements "Renamed pipelines" in coordinator/serving/DESIGN.md.

// lastReading is the run from which a pipeline continues. It is zero if there is none.
type lastReading struct {
	facts   wire.RunFacts
	extract *wire.Stage
	stored  *wire.LatestResult // the latest result of the stage's series; nil for an upload or the pipeline's set
}

// findLastReading returns a pipeline's newest regular run that has data, or else its newest such experiment.
func (v *View) findLastReading(pipeline string) (found lastReading) {
	for _, j := range v.JobsNamed(nil, pipeline, 0) {
		extract, ok := v.Stage(nil, j.ID, extractStage)
		if !ok || v.IsBackfillRun(j) || j.Extends != "" {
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

// takeOverFeed lets a renamed pipeline feed a model, after its run has shown that it has the feeding pipeline's answers. That count
// ignores hidden answers, so it does not make a set of stored answers shared.
func (t *tx) takeOverFeed(feed *wire.Feed, pipeline string) {
	if !t.view().hasAnswerSets() {
		t.markShared(t.view().findLastReading(feed.Pipeline).stored)
	}
	t.setFeed(feed.Model, func(f *wire.Feed) { f.Pipeline = pipeline })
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

// feedSourceJobs returns the jobs from which renamed pipelines would continue.
func (v *View) feedSourceJobs() (ids []string) {
	if v.Level() < featurelevel.RenamedPipelines {
		return nil
	}
	for _, feed := range v.Feeds() {
		feeder := v.findLastReading(feed.Pipeline)
		set := v.answerSet(feed.Pipeline)
		if set != nil {
			ids = append(ids, set.Job)
		}
		if feeder.stored != nil || (set != nil && feeder.extract != nil) {
			ids = append(ids, feeder.extract.Job)
		}
	}
	return ids
}

// findFeederAnswers returns the stored answers of another pipeline that feeds a run's model and course, or nil. facts may be nil.
func (v *View) findFeederAnswers(facts *wire.RunFacts) *wire.LatestResult {
	feeder := v.findOtherFeeder(facts)
	if feeder.extract == nil || !feedrule.ServesSameCourse(*facts, feeder.facts) {
		return nil
	}
	if set := v.answerSet(feeder.facts.Pipeline); set != nil {
		return set
	}
	return v.findNewestSeries(feeder.facts.Pipeline)
}

// findOtherFeeder returns the last reading of the pipeline that feeds a run's model, unless that is the run's own pipeline.
func (v *View) findOtherFeeder(facts *wire.RunFacts) lastReading {
	if facts == nil {
		return lastReading{}
	}
	feed, ok := v.Feed(nil, facts.Model)
	if !ok || feed.Pipeline == facts.Pipeline {
		return lastReading{}
	}
	return v.findLastReading(feed.Pipeline)
}

// startRenamedBaseline gives a new schedule the drift baseline of the pipeline that it replaces, even if neither has stored answers.
// Only a schedule can take over without a promotion. A full export needs the baseline too, because it continues no stored answers.
func (t *tx) startRenamedBaseline(j *wire.Job) {
	validate := t.stage(j.ID, validateStage)
	if validate == nil || t.latestResult(validate.Line) != nil {
		return
	}
	isFullExport := t.level() >= featurelevel.CutExports && t.view().fullExportOf(j.ID) != fullExport{}
	if t.schedule(j.Name) == nil && !isFullExport {
		return
	}
	facts := t.view().storedFacts(j.ID)
	feeder := t.view().findOtherFeeder(facts)
	if feeder.extract != nil && feedrule.IsRenamed(*facts, feeder.facts) {
		t.inheritBaseline(j.ID, feeder.facts.Pipeline)
	}
}

// inheritBaseline gives a job's pipeline the drift baseline of another pipeline, so that a rename does not evade the drift check.
func (t *tx) inheritBaseline(job, pipeline string) {
	if validate := t.stage(job, validateStage); validate != nil {
		t.copyLatestResult(t.latestResult(validateStage+"/"+pipeline), validate.Line)
	}
}

// hasDeclinedOffer reports whether an extraction has started empty, because the feeding pipeline's answers do not fit, although
// its own pipeline has answers. Its result must not replace them.
func (t *tx) hasDeclinedOffer(s *wire.Stage, c wire.TaskResult) bool {
	if !isOffered(s) || c.Inherited || s.Answers.Line == "" || s.Answers.Stored.Discard {
		return false
	}
	return t.view().describeExtraction(t.job(s.Job), s).Own() != nil
}

// restartWithOwnAnswers repeats an extraction without the offer of the feeding pipeline's answers.
func (t *tx) restartWithOwnAnswers(s wire.Stage) {
	s.Answers = &wire.AnswerUse{Declined: true}
	t.restartStages(s.Job, "", []*wire.Stage{&s})
}

// noteInheritance records in a stage that its worker has continued the offered answers.
func noteInheritance(s *wire.Stage, c wire.TaskResult) {
	if c.Inherited && isOffered(s) {
		use := *s.Answers
		use.Inherited = true
		s.Answers = &use
	}
}

// isOffered reports whether an unfinished stage may start from another pipeline's answers.
func isOffered(s *wire.Stage) bool {
	return s.Answers != nil && s.Answers.Stored != nil && s.Answers.Stored.Pipeline != ""
}
