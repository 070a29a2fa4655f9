package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/modelref"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (p *program) modelShowCommand() *cli.Command {
	const summary = "show a model version's lineage and evaluation results"
	c := p.Command("show", "MODEL", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		s, err := readShownModel(c.Context, api, c.Args().First())
		if err != nil {
			return err
		}
		if s.Curves, err = readCurves(c.Context, api, s.VersionView); err != nil {
			return err
		}
		if s.Advice, err = readAdvice(c.Context, api, s); err != nil {
			return err
		}
		s.Fitted = SummarizeFitted(s.Lineage.Curriculum)
		if p.Format == "json" {
			return p.PrintJSON(s)
		}
		return p.printModel(c.Context, api, s)
	})
	c.Description = refHelp
	return c
}

// readShownModel reads a version with its manifest.
func readShownModel(ctx context.Context, api *client.Client, ref string) (s ModelShowOutput, err error) {
	if s.VersionView, err = modelref.LookUp(ctx, api, ref, currentVersions()...); err != nil || s.External != nil {
		return s, err
	}
	if s.Lineage, err = modelref.ManifestOf(ctx, api, &s.ModelVersion); !s.HasWeights() {
		return s, nil
	}
	return s, err
}

// readCurves reads the curves of a version's evaluation. It returns nil if the version was not evaluated, or if an
// erasure has deleted the report.
func readCurves(ctx context.Context, api *client.Client, v wire.VersionView) (*wire.EvaluationCurves, error) {
	if v.Found == nil {
		return nil, nil
	}
	report, err := api.VersionEvaluation(ctx, v.Model, strconv.Itoa(v.Version))
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		return nil, nil
	}
	return &report.EvaluationCurves, err
}

// readAdvice asks the cluster whether a version should be retrained.
func readAdvice(ctx context.Context, api *client.Client, s ModelShowOutput) (wire.VersionAdvice, error) {
	if !s.Lineage.Spec.ForgetsWithoutBound() {
		return wire.VersionAdvice{}, nil
	}
	return api.VersionAdvice(ctx, s.Model, strconv.Itoa(s.Version))
}

func (p *program) printModel(ctx context.Context, api *client.Client, s ModelShowOutput) error {
	s.Lineage.Train = p.usedTrainSettings(ctx, api, s)
	err := p.PrintTable("KEY | VALUE", slices.Concat(versionRows(s.ModelVersion, s.Lineage), historyStatusRows(s.Histories), tagRows(s.Tags)))
	if err == nil && s.Advice.Retrain != "" {
		p.Printf("\n%s\n", s.Advice.Retrain)
	}
	if err != nil || s.Found == nil {
		return err
	}
	r, err := ReadVersionResult(ctx, p.Session, api, s)
	if err != nil {
		return err
	}
	if err := report.PrintTestResult(p.Session, r); err != nil {
		return err
	}
	if err := p.printSegments(*s.Found); err != nil || s.Curves == nil {
		return err
	}
	if err := report.PrintStudentGroups(p.Session, s.Curves.StudentGroups); err != nil {
		return err
	}
	if err := report.PrintGroups(p.Session, s.Curves.Groups); err != nil {
		return err
	}
	return p.printWorstSkills(*s.Found, s.Curves.Skills)
}

// versionRows returns the table rows that describe a version. A version whose weights were deleted has no manifest.
func versionRows(v wire.ModelVersion, m wire.ModelManifest) [][]string {
	if v.External != nil {
		return externalRows(v)
	}
	if v.Starter {
		return StarterRows(v)
	}
	forgotten := modelref.DescribeForgotten(&v)
	if !v.HasWeights() {
		return [][]string{
			{"version", modelref.RefOf(&v)},
			{"stage", describeStage(&v)},
			{"made", time.UnixMilli(v.Created).UTC().Format(time.RFC3339)},
			{"forgotten", forgotten},
			{"job", humanize.ValueOrDash(v.Job)},
			{"weights_sha256", v.WeightsHash},
			{"notes", humanize.ValueOrDash(humanize.OneLine(v.Notes))},
		}
	}
	network, training := describeTraining(m)
	rows := [][]string{
		{"version", modelref.RefOf(&v)},
		{"stage", string(v.Stage)},
		{"made", time.UnixMilli(v.Created).UTC().Format(time.RFC3339)},
		{"job", humanize.ValueOrDash(v.Job)},
		{"network", network},
		{"training", training},
		{"skills", fmt.Sprintf("%s, window %d", humanize.GroupDigits(len(m.Skills)), m.Window)},
		{"weights_sha256", v.WeightsHash},
		{"manifest", v.Manifest},
		{"signed by", humanize.ValueOrDash(v.Key)},
		{"extraction", humanize.ValueOrDash(m.Extraction)},
		{"dataset", humanize.ValueOrDash(m.Dataset)},
		{"shards", humanize.ValueOrDash(m.Shards)},
		{"features", humanize.ValueOrDash(m.Features)},
		{"folds", humanize.ValueOrDash(m.Folds)},
		{"job file", humanize.ValueOrDash(m.JobSpec)},
		{"binary", humanize.ValueOrDash(m.Binary)},
		{"evaluation", humanize.ValueOrDash(v.Evaluation)},
		{"notes", humanize.ValueOrDash(humanize.OneLine(v.Notes))},
	}
	if v.KeepHistory {
		rows = append(rows, []string{"course", v.Course + ", with the model's earlier history"})
	} else if v.Course != "" {
		rows = append(rows, []string{"course", v.Course})
	}
	if m.Cut != nil {
		rows = append(rows,
			[]string{"split", fmt.Sprintf("by time, tested on the %s answers after %s", humanize.GroupDigits(m.Cut.After), m.Cut)})
	}
	if m.Mastered != nil {
		rows = append(rows, []string{"mastered", DescribePromise(m.Mastered)})
	}
	if fitted := SummarizeFitted(m.Curriculum); fitted != nil {
		rows = append(rows, fitted.Rows()...)
	}
	if forgotten != "" {
		rows = append(rows, []string{"forgotten", forgotten})
	}
	return rows
}

// describeTraining returns the lines that describe a version's model, and how it was trained.
func describeTraining(m wire.ModelManifest) (network, training string) {
	if p := m.Spec.Predictor; p != nil {
		return "script: " + strings.Join(p.Command, " "), "by the stage " + p.Stage
	}
	t := m.Train
	training = fmt.Sprintf("%s, rate %s, batch %s, seed %d", t.Optimizer, numberOrAuto(t.LR), numberOrAuto(float64(t.Batch)), t.Seed)
	return networkLine(m), training
}

// usedTrainSettings returns a version's training settings. If the manifest leaves the learning rate or the batch size to the
// training, the values come from the result of the version's job, unless that job was deleted.
func (p *program) usedTrainSettings(ctx context.Context, api *client.Client, s ModelShowOutput) jobfile.TrainSpec {
	t := s.Lineage.Train
	isComplete := t.LR != 0 && t.Batch != 0
	if isComplete || t.Schedule != jobfile.Falling || s.Job == "" {
		return t
	}
	j, err := api.JobStages(ctx, s.Job, "1")
	report.WarnIfUnreadable(p.Session, "the learning rate and the batch size", err)
	if r := j.Result.Decode(); r.Weights == s.WeightsHash {
		t.LR = cmp.Or(t.LR, r.LearningRate)
		t.Batch = cmp.Or(t.Batch, r.Batch)
	}
	return t
}

// numberOrAuto formats a setting whose value 0 leaves the choice to the training.
func numberOrAuto(v float64) string {
	if v == 0 {
		return "auto"
	}
	return humanize.RoundNumber(v)
}

// historyStatusRows returns the table rows that say how current the students' histories are. h may be nil.
func historyStatusRows(h *wire.HistoryStatus) [][]string {
	if h == nil {
		return nil
	}
	read := "recorded attempts only"
	if h.Dataset != "" {
		until := time.UnixMilli(h.Until).UTC().Format(time.RFC3339)
		read = fmt.Sprintf("answers read up to %s by job %s, and recorded attempts", until, h.Job)
	}
	rows := [][]string{{"histories", read}, {"fed by", "pipeline " + h.Pipeline}}
	if h.Waiting != "" {
		rows = append(rows, []string{"newer data", h.Waiting})
	}
	return rows
}

// networkLine describes a model's architecture in one line.
func networkLine(m wire.ModelManifest) string {
	if m.Spec.Kind != "" {
		return fmt.Sprintf("%s, %d hidden", m.Spec.Kind, m.Spec.Hidden)
	}
	return fmt.Sprintf("%s, %d hidden, %d layers, engine %s, inputs %s", m.Spec.Cell, m.Spec.Hidden, m.Spec.Layers,
		humanize.ValueOrDash(m.Engine), humanize.ValueOrDash(strings.Join(m.Spec.Inputs, ", ")))
}

// printSegments prints a version's gain over its baseline, and the metrics of both on subsets of the test answers.
func (p *program) printSegments(e wire.Evaluation) error {
	p.Printf("\nAUC %+.2f %%%s against %s\n", 100*e.Gain, e.GainIntervalText(), report.BaselineName(e))
	if len(e.Segments) == 0 {
		return nil
	}
	var rows [][]string
	for _, s := range e.Segments {
		if s.Note != "" {
			rows = append(rows, []string{s.Name, humanize.OneLine(s.Note), "", ""})
			continue
		}
		rows = append(rows, measureRows(s.Name, s.Candidate, s.Baseline)...)
	}
	p.Printf("\n")
	return p.PrintTable("ANSWERS | MEASURE | THIS VERSION | "+baselineHeader(e), rows)
}

// baselineHeader returns the column header for an evaluation's baseline.
func baselineHeader(e wire.Evaluation) string {
	if report.IsAgainstSkillMean(e) {
		return "PER-SKILL MEAN"
	}
	return strings.ToUpper(report.BaselineName(e))
}

func measureRows(name string, a, b wire.Measures) [][]string {
	f := func(x float64) string { return fmt.Sprintf("%.4f", x) }
	return [][]string{
		{name, "AUC", f(a.AUC), f(b.AUC)},
		{humanize.GroupDigits(a.Answers), "accuracy", f(a.Accuracy), f(b.Accuracy)},
		{"", "F1", f(a.F1), f(b.F1)},
		{"", "log loss", f(a.LogLoss), f(b.LogLoss)},
		{"", "calibration error", f(a.Calibration), f(b.Calibration)},
	}
}
