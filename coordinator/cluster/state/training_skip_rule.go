package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// skippingStage returns the stage that decides whether a job trains, or nil if the job has none.
func (v *View) skippingStage(job string) *wire.Stage {
	s, ok := v.Stage(nil, job, validateStage)
	if !ok || s.TrainingSkip == nil {
		return nil
	}
	return s
}

// findRepeatedRun returns the validate stage of a pipeline's last successful run, if a new run with the given rule and
// stages differs from that run at most in its data. Otherwise it returns nil.
func (v *View) findRepeatedRun(name string, rule *wire.TrainingSkip, stages []*wire.Stage) *wire.Stage {
	last := v.findLastSuccess(name)
	if rule.Never || last == nil || last.TrainingSkip.Settings != rule.Settings {
		return nil
	}
	for _, s := range stages {
		if !slices.Contains(rule.Stages, s.Name) {
			continue
		}
		earlier, ok := v.Stage(nil, last.Job, s.Name)
		if !ok || earlier.Code != s.Code || !bytes.Equal(earlier.Settings, s.Settings) || !v.hasUsableResult(earlier) {
			return nil
		}
	}
	if rule.Model != "" && !v.hasCurrentVersion(last) {
		return nil
	}
	return last
}

// findLastSuccess returns the validate stage of a pipeline's last successful run, or nil. It ignores backfills, and runs that
// gave way to a later run: a run that took their results would release their version after all.
func (v *View) findLastSuccess(name string) *wire.Stage {
	for _, j := range v.JobsNamed(nil, name, maxSearchedJobs) {
		if j.Status != wire.Done || v.wasOlderRun(j.ID) {
			continue
		}
		if s := v.skippingStage(j.ID); s != nil {
			return s
		}
	}
	return nil
}

// hasUsableResult reports whether a stage has succeeded, and none of its outputs has been erased or lost since.
func (v *View) hasUsableResult(s *wire.Stage) bool {
	for name, hash := range s.Outputs {
		if isOutdatedByErasure(s, name) || v.IsWrittenOff(hash) {
			return false
		}
	}
	// A write-off also drops the cached results that only refer to the lost blob.
	wasDropped := s.Key != "" && firstRecord[wire.CachedResult](v.txn, tableCachedResults, "id", s.Key) == nil
	return s.Status == wire.Done && !wasDropped
}

// hasCurrentVersion reports whether the version of a successful run still exists without erased students, and whether its
// evaluation still applies to the version in production. validate is that run's validate stage.
func (v *View) hasCurrentVersion(validate *wire.Stage) bool {
	model := validate.TrainingSkip.Model
	register, _ := v.Stage(nil, validate.Job, registerStage)
	version := firstRecord[wire.ModelVersion](v.txn, tableVersions, "manifest", model, register.Outputs["manifest"])
	if version == nil || version.Remaining != nil {
		return false
	}
	if version.Stage == wire.Production { // a canary gets there only after its run has ended
		return true
	}
	// Production may also have changed between the evaluation and the end of the run.
	evaluate, _ := v.Stage(nil, validate.Job, evaluateStage)
	hasSameBaseline := evaluate.Resolved["production"] == weightsInProduction(v.txn, model)
	return hasSameBaseline && v.productionOf(model) == validate.TrainingSkip.Production && !v.needsReevaluation(version)
}

// productionOf returns the number of a model's production version, or 0.
func (v *View) productionOf(model string) int {
	if m, ok := v.Model(nil, model); ok {
		return m.Production
	}
	return 0
}

// wasTrainedOn reports whether an earlier run's model was trained on a dataset. validate is that run's validate stage.
func (v *View) wasTrainedOn(validate *wire.Stage, dataset string) bool {
	shard, _ := v.Stage(nil, validate.Job, shardStage)
	return shard.Resolved["dataset"] == dataset
}

// explainSameData returns the reason why a run with the last run's dataset skips its training. The arguments are their validate stages.
func (v *View) explainSameData(last, current *wire.Stage) string {
	trained := last.TrainingSkip.Trained.Job
	if v.Level() < featurelevel.RowsInRange {
		return "no new answers since " + trained
	}
	before, isKnown := unusableRowsOf(last)
	now, _ := unusableRowsOf(current)
	switch {
	case !isKnown || now <= before:
		return "no new answers since " + trained
	case now == before+1:
		return "1 new row is unusable (invalid or without a skill), so the answers are those of " + trained
	}
	return fmt.Sprintf("%d new rows are unusable (invalid or without a skill), so the answers are those of %s", now-before, trained)
}

// unusableRowsOf returns the number of invalid rows and rows without a skill in a validation's result, if it has that count.
func unusableRowsOf(validate *wire.Stage) (rows int64, isKnown bool) {
	var result struct{ Validation struct{ Unusable *int64 } }
	if json.Unmarshal(validate.Result, &result) != nil || result.Validation.Unusable == nil {
		return 0, false
	}
	return *result.Validation.Unusable, true
}

// explainWaiting returns the reason why a run waits for more answers, or "" if it trains. A run does not wait if answers
// were removed, or if the clock was set back.
func explainWaiting(rule *wire.TrainingSkip, trained, current wire.TrainingRun) string {
	added := current.Extracted - trained.Extracted
	needed := int64(math.Ceil(rule.MinNew * float64(trained.Answers)))
	isRecent := trained.At > rule.TrainedAfter && trained.At <= current.At
	if added < 0 || added >= needed || !isRecent {
		return ""
	}
	return fmt.Sprintf("waiting for more answers: %d new since %s, but schedule.min_new needs %d", added, trained.Job, needed)
}
