package state

import (
	"maps"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/wire"
)

// storeAnswers is called for each stage that has succeeded, even with a cached result.
func (t *tx) storeAnswers(s *wire.Stage) {
	if s.Answers == nil {
		return
	}
	if s.Answers.Line != "" {
		t.replaceAnswers(s)
		t.restartOutdatedExtractions(s)
	}
	t.releaseAnswers(*s)
}

// replaceAnswers makes an extraction's result the record that the stage was chosen to replace.
func (t *tx) replaceAnswers(s *wire.Stage) {
	use := s.Answers
	j := t.job(s.Job)
	from := t.latestResult(use.From)
	continuesShared := use.Inherited || (continuesAnswers(use) && from != nil && from.Shared)
	record := wire.LatestResult{
		Line:    use.Line,
		Inputs:  withoutBase(s.Resolved),
		Plan:    s.Plan,
		Outputs: s.Outputs,
		Job:     s.Job,
		Stage:   s.Name,
		Shared:  feedrule.StaysShared(t.view().IsRegularRun(j), continuesShared),
		Meta:    wire.Meta{CreateIndex: t.index, ModifyIndex: t.index},
	}
	if old := t.latestResult(use.Line); old != nil && s.Reused != "" && maps.Equal(old.Outputs, s.Outputs) {
		record = *old // the source had nothing new, so the answers keep their job and their age
	}
	record.Settings = s.Settings
	record.SubmitIndex = j.Reading.SubmitIndex
	record.OmittedJob = ""
	t.put(tableLatestResults, &record)

	if !use.Inherited {
		return
	}
	t.inheritBaseline(j.ID, use.Stored.Pipeline)
	// The feeding pipeline may have stored further answers during the extraction.
	if isAnswerSet(&record) && from != nil && from.Outputs["extraction"] == use.Stored.Hash {
		t.markShared(from)
	}
}

// continuesAnswers reports whether a completed extraction has built on the stored answers that it was given.
func continuesAnswers(use *wire.AnswerUse) bool {
	return use.Stored != nil && !use.Stored.Discard && (use.Stored.Pipeline == "" || use.Inherited)
}

// restartOutdatedExtractions restarts the pipeline's unfinished extractions whose results a stage has made obsolete.
func (t *tx) restartOutdatedExtractions(stored *wire.Stage) {
	pipeline := t.job(stored.Job).Name
	for _, j := range t.view().OpenJobs() {
		if pipelineOf(j) != pipeline {
			continue
		}
		s := t.stage(j.ID, stored.Name)
		if s != nil && !s.Status.Final() && s.Answers != nil && feedrule.IsOutdated(s.Answers, stored.Answers) {
			t.restartStages(j.ID, "", []*wire.Stage{s})
			t.advanceJob(j.ID)
		}
	}
}

// releaseAnswers removes what a completed extraction no longer needs. Its job must not keep answers that it has not continued.
func (t *tx) releaseAnswers(s wire.Stage) {
	if !continuesAnswers(s.Answers) {
		s.Resolved = withoutBase(s.Resolved)
	}
	s.Answers = WithoutStored(s.Answers)
	t.put(tableStages, &s)
}

// WithoutStored returns a copy of use, which may be nil, without the hashes and settings of another job.
func WithoutStored(use *wire.AnswerUse) *wire.AnswerUse {
	if use == nil {
		return nil
	}
	copied := *use
	copied.Stored = nil
	return &copied
}

// emptyAnswerSet keeps the record of a set whose files are lost. Without it, the pipeline would continue from a series.
func (t *tx) emptyAnswerSet(set wire.LatestResult) {
	set.Inputs = map[string]string{}
	set.Outputs = map[string]string{}
	set.Plan = ""
	t.put(tableLatestResults, &set)
}
