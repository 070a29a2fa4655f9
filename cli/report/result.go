// Package report reads and prints the results of jobs and model versions, and other records that several commands show.
package report

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/rollout"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// Result is the decoded result of a finished training job. Missing parts are nil or zero.
type Result struct {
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
	Report    wire.JobReport // see ReadJobResult
	ModelOutcome
}

// ModelOutcome describes the registration and promotion of a pipeline's model.
type ModelOutcome struct {
	Model    string           // registered model name
	Version  int              // registered version number
	Promoted *bool            // nil if promotion was not requested
	Why      string           // reason why the model was or was not promoted
	Found    *wire.Evaluation // comparison with the production model; ResultOf leaves its Baseline and Gates empty
	// RegisterOnly means that Why may name the command that releases the version, even if the job has no promote stage.
	RegisterOnly bool
}

// ResultOf decodes the result of a job.
func ResultOf(j wire.JobView) (Result, error) {
	var r Result
	r.RegisterOnly = j.RegisterOnly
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

// PrintJobOutcome prints what a job has produced: its workers, its dataset, its test result, and a summary of the training run.
func PrintJobOutcome(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) error {
	if err := printTraining(p, j.Training); err != nil {
		return err
	}
	if err := PrintDataset(p, j); err != nil {
		return err
	}
	if j.SkipReason() != "" {
		j.Result = withoutTraining(j.Result)
	}
	r, err := ReadJobResult(ctx, p, api, j)
	if err != nil {
		return err
	}
	if err := PrintTestResult(p, r); err != nil {
		return err
	}
	if r.Weights != "" {
		p.Printf("\nweights  sha256:%s\n", r.Weights)
	}
	if r.Rate > 0 {
		p.Printf("training %s answers/s, %s, the best was %d\n", humanize.GroupDigits(int64(r.Rate)), humanize.Plural(r.Epochs, "epoch"), r.Best)
	}
	printMastered(p, r.Mastered)
	printScores(p, j)
	printFeatureSummary(p, j)
	if r.Test == nil { // otherwise the test result includes the warnings
		PrintLeftOut(p, nil, r.Warnings)
	}
	if err := printSearch(p, j); err != nil {
		return err
	}
	printRegisteredVersion(p, r.ModelOutcome, r.Skipped != "" && !isIncoming(ctx, api, r.ModelOutcome))
	printStarter(p, r)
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
func isIncoming(ctx context.Context, api *client.Client, l ModelOutcome) bool {
	if l.Version == 0 {
		return false
	}
	d, _, err := api.Deployment(ctx, l.Model, 0, 0)
	return err == nil && d.Next == l.Version
}

// printRegisteredVersion prints the registered version, with its AUC gains or the reason why it was not promoted.
// isEarlier means that the run has skipped its training, and reports an earlier run's version that is not being rolled out.
func printRegisteredVersion(p *session.Session, l ModelOutcome, isEarlier bool) {
	if l.Version == 0 {
		return
	}
	p.Printf("model    %s@%d", l.Model, l.Version)
	staysInProduction := isEarlier && l.Promoted != nil && *l.Promoted
	switch e := l.Found; {
	case l.RegisterOnly && l.Why != "" && (l.Promoted == nil || !*l.Promoted): // even the weights in production may have new settings
		p.Printf(" is not promoted: %s", humanize.OneLine(l.Why))
	case staysInProduction, e != nil && e.Candidate == e.BaselineWeights && e.Candidate != wire.ErasedFile:
		p.Printf(", whose weights are in production")
	case l.Promoted != nil && !*l.Promoted:
		p.Printf(" is not promoted: %s", humanize.OneLine(l.Why))
	case e != nil:
		p.Printf(", AUC %s", gainsOf(e))
	}
	p.Printf("\n")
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

// PrintDeploymentOf prints the rollout status of the version that a job deployed.
func PrintDeploymentOf(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) {
	r, err := ResultOf(j)
	model := r.Model
	if r.Starter != nil {
		model = r.Starter.Model
	}
	if err != nil || model == "" || j.RegisterOnly {
		return
	}
	d, _, err := api.Deployment(ctx, model, 0, 0)
	if err == nil && d.Stopped {
		p.Printf("deploy   %s stays stopped; to serve it, run \"cohort deploy start %[1]s\"\n", model)
		return
	}
	isRejected := r.Promoted != nil && !*r.Promoted
	if r.Version == 0 || isRejected {
		return
	}
	if err != nil || d.Started < j.Submitted || d.Started > j.Ended {
		return // there is no deployment, or another job started it
	}
	text := rollout.ProgressOf(d, r.Version)
	if _, there := d.Jobs[r.Version]; !there {
		text = fmt.Sprintf("%s: %s", d.Status, humanize.OneLine(d.Reason))
	}
	p.Printf("deploy   %s\n", text)
}
