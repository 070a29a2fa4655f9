package cli

import (
	"cmp"
	"fmt"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// printTestResult prints the metrics of a model and its baselines, the confidence interval of its AUC, and its gates. Every
// command that shows a job's or a version's result calls it. It prints nothing if no model was tested.
func (p *program) printTestResult(r result) error {
	if r.Test == nil {
		return nil
	}
	p.printTestAnswers(r)
	if err := p.printTable(measuresHeader, r.modelRows()); err != nil {
		return err
	}
	p.printAUCInterval(r)
	if b, ok := r.Baselines["logistic"]; ok && r.Test.AUC <= b.AUC {
		p.inform("the model is no better than a logistic regression: %s", improvementHint(r))
	}
	p.printLeftOut(nil, r.Warnings)
	if err := p.printOverlap(r); err != nil {
		return err
	}
	return p.printGates(r.Found)
}

// measuresHeader is the header of the table of models.
const measuresHeader = "MODEL | AUC | ACCURACY | F1 | LOG LOSS | CALIBRATION ERROR"

// measuredRow returns a row of the table of models.
func measuredRow(name string, m wire.Measures) []string {
	return []string{name, fourDigits(m.AUC), fourDigits(m.Accuracy), fourDigits(m.F1), fourDigits(m.LogLoss), fourDigits(m.Calibration)}
}

// modelRows returns a row for each model that has predicted all test answers.
func (r result) modelRows() [][]string {
	rows := [][]string{measuredRow(r.modelName(), *r.Test)}
	if r.BySkill != nil {
		rows = append(rows, measuredRow("  by skill alone", *r.BySkill))
	}
	for _, key := range []string{"logistic", "starter", "skill_mean"} {
		if m, ok := r.Baselines[key]; ok {
			rows = append(rows, measuredRow(strings.ReplaceAll(key, "_", " "), m))
		}
	}
	if e := r.Found; e != nil && e.BaselineWeights != "" && e.Overlap == nil && !e.AgainstStarter {
		rows = append(rows, measuredRow(productionName(e), e.Against))
	}
	return rows
}

// modelNames maps model kinds to display names.
func modelNames() map[string]string { return map[string]string{"": "DKT", jobfile.ReKT: "ReKT"} }

func (r result) modelName() string { return cmp.Or(modelNames()[r.Kind], r.Kind) }

// productionName labels the version that was in production during an evaluation.
func productionName(e *wire.Evaluation) string {
	if e.Baseline == 0 { // the cluster's record of the evaluation could not be read
		return "then in production"
	}
	return baselineName(*e)
}

// printAUCInterval prints the interval, or why there is none. Coordinators of an earlier release report neither.
func (p *program) printAUCInterval(r result) {
	if in := r.Report.Interval; in != nil {
		p.printf("AUC %.4f, 95 %% confidence interval %.4f to %.4f over %s\n", r.Test.AUC, in.Low, in.High, plural(in.Students, "student"))
	} else if r.Report.NoInterval != "" {
		p.printf("the AUC has no confidence interval: %s\n", r.Report.NoInterval)
	}
}

// printTestAnswers prints which answers the metrics cover.
func (p *program) printTestAnswers(r result) {
	if r.Cut == nil {
		p.printf("\nheld-out students, %s answers predicted\n", groupDigits(r.Test.Answers))
		return
	}
	p.printf("\nheld-out answers after %s, %s of %s predicted\n", r.Cut, groupDigits(r.Test.Answers), groupDigits(r.Cut.After))
	if r.NewSkills > 0 {
		p.printf("%s held-out answers are on skills that do not occur before the cut\n", groupDigits(r.NewSkills))
	}
}

// printOverlap prints the comparison with the production model if that comparison covers only some, or none, of the
// test students.
func (p *program) printOverlap(r result) error {
	e := r.Found
	if e == nil || e.Overlap == nil {
		return nil
	}
	if e.Incomparable() {
		p.printf("\nnot compared with production: %s\n", e.Overlap)
		return nil
	}
	p.printf("\n%s\n", e.Overlap)
	return p.printTable(measuresHeader, [][]string{
		measuredRow(r.modelName(), e.Paired()), measuredRow(productionName(e), e.Against),
	})
}

// improvementHint suggests what to try when a tested model is no better than a baseline.
func improvementHint(r result) string {
	hint := "there may be too few answers to learn from"
	if r.Test.Answers < wire.MinTestAnswers {
		hint = "the test set is too small to compare them"
	} else if r.Kind == "" {
		hint = "try model: {kind: rekt}"
	}
	if len(r.Changed) == 0 {
		return hint
	}
	return fmt.Sprintf("the job file changes %s; try the defaults first; otherwise, %s", strings.Join(r.Changed, ", "), hint)
}
