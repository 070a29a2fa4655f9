package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// result is the decoded result of a finished training job. Missing parts are nil or zero.
type result struct {
	Kind      string // model kind
	Valid     *wire.Measures
	Test      *wire.Measures
	BySkill   *wire.Measures // test metrics when the model sees only each question's skills
	Baselines map[string]wire.Measures
	Weights   string
	Rate      float64
	LR        float64
	Batch     int
	Epochs    int
	Best      int
	Mastered  *wire.MasteryResult
	Cut       *wire.TimeCut // set for a split by time
	NewSkills int64         // for a split by time: number of answers after the cutoff whose skill does not occur before it
	Warnings  []string      // from the test and scoring stages
	Changed   []string      // settings that differ from the defaults; set only if the model is no better than a baseline
	Skipped   string        // why a pipeline trained no model
	Starter   *wire.StarterStatus
	Report    wire.JobReport // see readJobResult
	modelOutcome
}

// modelOutcome describes the registration and promotion of a pipeline's model.
type modelOutcome struct {
	Model    string           // registered model name
	Version  int              // registered version number
	Promoted *bool            // nil if promotion was not requested
	Why      string           // reason why the model was or was not promoted
	Found    *wire.Evaluation // comparison with the production model; resultOf leaves its Baseline and Gates empty
}

func resultOf(j wire.JobView) (result, error) {
	var r result
	for key, into := range map[string]any{
		"kind": &r.Kind, "valid": &r.Valid, "test": &r.Test, "test_by_skill": &r.BySkill, "baselines": &r.Baselines, "weights_sha256": &r.Weights,
		"learning_rate": &r.LR, "batch": &r.Batch,
		"answers_per_second": &r.Rate, "epochs": &r.Epochs, "best_epoch": &r.Best, "mastered": &r.Mastered,
		"model": &r.Model, "version": &r.Version, "promoted": &r.Promoted, "why": &r.Why, "evaluation": &r.Found,
		"cut": &r.Cut, "new_skill_answers": &r.NewSkills, "warnings": &r.Warnings, "changed_settings": &r.Changed,
		"skipped": &r.Skipped, "starter": &r.Starter,
	} {
		if raw := j.Result[key]; raw != nil {
			if err := json.Unmarshal(raw, into); err != nil {
				return r, fmt.Errorf("read result %s of job %s: %w", key, j.ID, err)
			}
		}
	}
	return r, nil
}

// printJobOutcome prints what a job has produced: its workers, its dataset, its test result, and a summary of the training run.
func (p *program) printJobOutcome(ctx context.Context, api *client.Client, j wire.JobView) error {
	if err := p.printTraining(j.Training); err != nil {
		return err
	}
	if err := p.printDataset(j); err != nil {
		return err
	}
	if j.SkipReason() != "" {
		j.Result = withoutTraining(j.Result)
	}
	r, err := p.readJobResult(ctx, api, j)
	if err != nil {
		return err
	}
	if err := p.printTestResult(r); err != nil {
		return err
	}
	if r.Weights != "" {
		p.printf("\nweights  sha256:%s\n", r.Weights)
	}
	if r.Rate > 0 {
		p.printf("training %s answers/s, %s, the best was %d\n", groupDigits(int64(r.Rate)), plural(r.Epochs, "epoch"), r.Best)
	}
	p.printMastered(r.Mastered)
	p.printScores(j)
	p.printFeatureSummary(j)
	if r.Test == nil { // otherwise the test result includes the warnings
		p.printLeftOut(nil, r.Warnings)
	}
	if err := p.printSearch(j); err != nil {
		return err
	}
	p.printRegisteredVersion(r.modelOutcome, r.Skipped != "" && !isIncoming(ctx, api, r.modelOutcome))
	p.printStarter(r)
	return nil
}

// withoutTraining returns a skipped run's result without the figures of the earlier run that trained its model.
func withoutTraining(result map[string]json.RawMessage) map[string]json.RawMessage {
	result = maps.Clone(result)
	for _, key := range []string{"test", "answers_per_second", "mastered", "tune", "cross"} {
		delete(result, key)
	}
	return result
}

// isIncoming reports whether a job's version is known to be in a rollout.
func isIncoming(ctx context.Context, api *client.Client, l modelOutcome) bool {
	if l.Version == 0 {
		return false
	}
	d, _, err := api.Deployment(ctx, l.Model, 0, 0)
	return err == nil && d.Next == l.Version
}

// printRegisteredVersion prints the registered version, with its AUC gains or the reason why it was not promoted.
// isEarlier means that the run has skipped its training, and reports an earlier run's version that is not being rolled out.
func (p *program) printRegisteredVersion(l modelOutcome, isEarlier bool) {
	if l.Version == 0 {
		return
	}
	p.printf("model    %s@%d", l.Model, l.Version)
	staysInProduction := isEarlier && l.Promoted != nil && *l.Promoted
	switch e := l.Found; {
	case staysInProduction, e != nil && e.Candidate == e.BaselineWeights && e.Candidate != wire.ErasedFile:
		p.printf(", whose weights are in production")
	case l.Promoted != nil && !*l.Promoted:
		p.printf(" is not promoted: %s", oneLine(l.Why))
	case e != nil:
		p.printf(", AUC %s", gainsOf(e))
	}
	p.printf("\n")
}

// gainsOf formats a model's AUC gains over the logistic regression and over the production model, as the web UI does.
// It falls back to the per-skill mean only if neither is available, because nearly any model beats that baseline by
// far.
func gainsOf(e *wire.Evaluation) string {
	var gains []string
	withInterval := func(against string) string {
		return fmt.Sprintf("%+.2f %% against %s", 100*e.Gain, against) + e.GainIntervalText()
	}
	if e.Logistic != nil && e.Logistic.AUC > 0 {
		gains = append(gains, fmt.Sprintf("%+.2f %% against the logistic regression", 100*(e.Of.AUC/e.Logistic.AUC-1)))
	}
	if e.AgainstStarter {
		gains = append(gains, withInterval("the starter"))
	} else if e.BaselineWeights != "" && !e.Incomparable() {
		gains = append(gains, withInterval("the production version"))
	}
	return cmp.Or(strings.Join(gains, ", "), withInterval("the skill mean"))
}

// printDeploymentOf prints the rollout status of the version that a job deployed.
func (p *program) printDeploymentOf(ctx context.Context, api *client.Client, j wire.JobView) {
	r, err := resultOf(j)
	model := r.Model
	if r.Starter != nil {
		model = r.Starter.Model
	}
	if err != nil || model == "" {
		return
	}
	d, _, err := api.Deployment(ctx, model, 0, 0)
	if err == nil && d.Stopped {
		p.printf("deploy   %s stays stopped; to serve it, run \"cohort deploy start %[1]s\"\n", model)
		return
	}
	isRejected := r.Promoted != nil && !*r.Promoted
	if r.Version == 0 || isRejected {
		return
	}
	if err != nil || d.Started < j.Submitted || d.Started > j.Ended {
		return // there is no deployment, or another job started it
	}
	text := progressOf(d, r.Version)
	if _, there := d.Jobs[r.Version]; !there {
		text = fmt.Sprintf("%s: %s", d.Status, oneLine(d.Reason))
	}
	p.printf("deploy   %s\n", text)
}
