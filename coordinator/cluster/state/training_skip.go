package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// A run that skips its training copies the results of those stages from the last successful run, which may have copied
// them too. The run therefore reports a model, and its other stages get their inputs. Each run needs only its predecessor.

// The stages of a pipeline that the decision reads.
const (
	extractStage  = "extract"
	validateStage = "validate"
	shardStage    = "shard"
	evaluateStage = "evaluate"
	registerStage = "register"
)

// decideTraining decides whether a run trains. It does nothing unless s, which has just succeeded, has a rule for that.
func (t *tx) decideTraining(s *wire.Stage) {
	if s.TrainingSkip == nil {
		return
	}
	v := t.view()
	j := t.job(s.Job)
	current := wire.TrainingRun{Job: j.ID, At: j.At, Answers: t.answersOf(s), Extracted: t.answersOf(t.stage(j.ID, extractStage))}
	reason := ""
	last := v.findRepeatedRun(j.Name, s.TrainingSkip, t.stages(j.ID))
	if last != nil && mayAdopt(j, t.job(last.Job)) {
		reason = explainWaiting(s.TrainingSkip, last.TrainingSkip.Trained, current)
		if v.wasTrainedOn(last, s.Outputs["dataset"]) {
			reason = v.explainSameData(last, s)
		}
	}
	if reason == "" {
		t.setTrainingSkip(s, func(rule *wire.TrainingSkip) { rule.Trained = current })
		return
	}

	t.setTrainingSkip(s, func(rule *wire.TrainingSkip) {
		rule.Reason = reason
		rule.Trained = last.TrainingSkip.Trained
	})
	for _, name := range s.TrainingSkip.Stages {
		t.adoptResult(t.stage(j.ID, name), t.stage(last.Job, name))
	}
}

// mayAdopt reports whether a run may take an earlier run's results. An experiment's evaluation is stricter than that of a
// regular run; see wire.Lineage.
func mayAdopt(j, earlier *wire.Job) bool {
	return earlier.Role != wire.Experiment || j.Role == wire.Experiment
}

// answersOf returns the number of answers in the dataset that a stage has produced.
func (t *tx) answersOf(s *wire.Stage) int64 {
	if d := t.dataset(s.Outputs["dataset"]); d != nil {
		return d.Events
	}
	return 0
}

// adoptResult gives a pending stage the result of an earlier stage, together with the inputs that led to it. The stage
// ends only when it becomes ready, so that the job's stages keep their order.
func (t *tx) adoptResult(s, earlier *wire.Stage) {
	t.setStage(*s, func(s *wire.Stage) {
		s.Key = earlier.Key
		s.Resolved = earlier.Resolved
		s.Outputs = earlier.Outputs
		s.Result = earlier.Result
		s.Reused = OriginOf(earlier)
	})
	t.copyEvaluation(earlier, s.Job)
}

// OriginOf returns the stage that computed a stage's result, as JOB/STAGE.
func OriginOf(s *wire.Stage) string { return cmp.Or(s.Reused, s.Job+"/"+s.Name) }

// noteProduction records the production version in a pipeline's run that has just succeeded.
func (t *tx) noteProduction(job string) {
	if s := t.view().skippingStage(job); s != nil {
		t.setTrainingSkip(s, func(rule *wire.TrainingSkip) { rule.Production = t.view().productionOf(rule.Model) })
	}
}

// addSkippedTraining extends the roots of a retry (see stagesToRetry) that reruns a skipped stage. The skipped stages have
// results for an earlier dataset, so they must all run, from the run's own dataset.
func (t *tx) addSkippedTraining(job string, roots map[string]bool) {
	s := t.view().skippingStage(job)
	if s == nil || s.TrainingSkip.Reason == "" {
		return
	}
	rerun, _ := t.stagesToRetry(job, roots)
	isSkipped := func(stage *wire.Stage) bool { return slices.Contains(s.TrainingSkip.Stages, stage.Name) }
	if slices.ContainsFunc(rerun, isSkipped) {
		roots[s.Name] = true
	}
}

// forbidTrainingSkip makes a retry train if it reruns the stage that decides about the training.
func forbidTrainingSkip(s *wire.Stage) {
	if s.TrainingSkip == nil {
		return
	}
	rule := *s.TrainingSkip
	rule.Never = true
	rule.Reason = ""
	s.TrainingSkip = &rule
}

// setTrainingSkip stores a stage with a changed copy of its rule.
func (t *tx) setTrainingSkip(s *wire.Stage, change func(*wire.TrainingSkip)) {
	rule := *s.TrainingSkip
	change(&rule)
	t.setStage(*s, func(s *wire.Stage) { s.TrainingSkip = &rule })
}
