package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/cli/humanize"
	"cohort/cli/submit"
	"cohort/coordinator/wire"
)

// This file decides what the failover demo may claim. Each claim rests on the job as the cluster reports it.

// activeWorkers returns the sorted IDs of the workers that have completed a step of a job's training, and still train.
func activeWorkers(j wire.JobView) (nodes []string) {
	if j.Training == nil {
		return nil
	}
	for _, w := range j.Training.Workers {
		if w.Left == "" && w.FirstStep > 0 {
			nodes = append(nodes, w.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// lastStepOf returns the last step that a job's training has completed.
func lastStepOf(j wire.JobView) (step int64) {
	if j.Training == nil {
		return 0
	}
	for _, w := range j.Training.Workers {
		step = max(step, w.LastStep)
	}
	return step
}

func hasTrainingEnded(j wire.JobView) bool {
	return slices.ContainsFunc(j.Stages, func(s wire.StageView) bool { return s.Name == "train" && s.Status.Final() })
}

// checkProgress returns an error if a job has failed, or if it has spent demoPatience without a running stage.
func checkProgress(j wire.JobView) error {
	if j.Status.Final() {
		return submit.JobError(j)
	}
	if time.Duration(j.Waited)*time.Millisecond > demoPatience {
		return fmt.Errorf("job %s has waited for more than %v: %s", j.ID, demoPatience, humanize.ValueOrDash(humanize.OneLine(j.Reason)))
	}
	return nil
}

// isReadyForKills reports whether all workers train, and have completed the first epoch.
func isReadyForKills(j wire.JobView) (bool, error) {
	if hasTrainingEnded(j) {
		return false, errors.New("the training ended before all workers had joined it, so nothing was killed; run the demo again")
	}
	return j.Epoch > 1 && slices.Equal(activeWorkers(j), demoWorkers()), nil
}

// hasRecovered reports whether a training run has lost the victim since the view before, and has then completed a step.
func hasRecovered(before, now wire.JobView, victim string) (bool, error) {
	if t := now.Training; t != nil && t.Recoveries > before.Training.Recoveries {
		isLost := func(w wire.TrainingWorker) bool {
			return w.Node == victim && w.Left == wire.WorkerLost && w.LeaveIndex > before.Training.Round
		}
		if slices.ContainsFunc(t.Workers, isLost) {
			return true, nil
		}
	}
	if hasTrainingEnded(now) {
		return false, errors.New("the training ended, but no surviving worker has reported a recovery; run the demo again")
	}
	return false, nil
}

// describeResumption says what the recovery between two views of a training run has cost.
func describeResumption(before, after *wire.TrainingView) string {
	source := "keep their weights"
	if after.Reloads > before.Reloads {
		source = "load a checkpoint"
	}
	return fmt.Sprintf("The other workers %s, pause for %.1f s, and repeat %s.",
		source, float64(after.LastMS)/1000, humanize.Plural(after.Twice-before.Twice, "step"))
}

// describeSteps says in which steps a worker has taken part.
func describeSteps(w wire.TrainingWorker) string {
	text := fmt.Sprintf("%s took part in steps %s to %s", w.Node, humanize.GroupDigits(w.FirstStep), humanize.GroupDigits(w.LastStep))
	if w.FirstStep == 0 {
		text = w.Node + " took part in no step"
	}
	if w.Left != wire.WorkerFinished {
		text += ", and then dropped out"
	}
	return text
}

// checkDisturbedResult returns an error unless the job has deployed weights that depend on the steps after the kills.
func checkDisturbedResult(r wire.JobResult) error {
	if r.BestEpoch != r.Epochs {
		return fmt.Errorf("the weights are those of epoch %d of %d, so their hash does not cover the whole training", r.BestEpoch, r.Epochs)
	}
	if r.Test == nil || r.Promoted == nil || !*r.Promoted {
		return fmt.Errorf("the model was not deployed: %s", humanize.ValueOrDash(r.Why))
	}
	return nil
}

// checkTrainedAlone returns an error unless a single worker has computed all of a job's steps, and the job has reused no result.
func checkTrainedAlone(j wire.JobView, steps int64) error {
	for _, s := range j.Stages {
		if s.Reused != "" {
			return fmt.Errorf("job %s has reused the result of stage %s, so it proves nothing", j.ID, s.Reused)
		}
	}
	isAlone := j.Training != nil && len(j.Training.Workers) == 1
	if !isAlone || j.Training.Workers[0].FirstStep != 1 || lastStepOf(j) != steps {
		return fmt.Errorf("job %s has not computed all %d steps on one undisturbed worker; run the demo again", j.ID, steps)
	}
	return nil
}

func checkSameWeights(first, second string) error {
	if first == "" || first != second {
		return errors.New("the two training runs have different weights: this is a bug; please report it with the output above")
	}
	return nil
}
