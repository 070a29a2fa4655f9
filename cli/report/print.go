package report

import (
	"cmp"
	"fmt"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// IsAgainstSkillMean reports whether an evaluation's baseline is the per-skill mean.
func IsAgainstSkillMean(e wire.Evaluation) bool { return e.Baseline == 0 || e.Incomparable() }

// BaselineName returns the name of the baseline that the gates compared a version with.
func BaselineName(e wire.Evaluation) string {
	if IsAgainstSkillMean(e) {
		return "the per-skill mean"
	}
	return fmt.Sprintf("version %d", e.Baseline)
}

// PrintTestResult prints the metrics of a model and its baselines, the confidence interval of its AUC, and its gates. Every
// command that shows a job's or a version's result calls it. It prints nothing if no model was tested.
func PrintTestResult(p *session.Session, r Result) error {
	if r.Test == nil {
		return nil
	}
	printTestAnswers(p, r)
	if err := p.PrintTable(measuresHeader, r.modelRows()); err != nil {
		return err
	}
	printAUCInterval(p, r)
	printNoticesToStderr(p, r.Notices, sectionBaselines)
	printNotices(p, r.Notices, sectionResult)
	if err := printOverlap(p, r); err != nil {
		return err
	}
	return printGates(p, r.Evaluation)
}

// measuresHeader is the header of the table of models.
const measuresHeader = "MODEL | AUC | ACCURACY | F1 | LOG LOSS | CALIBRATION ERROR"

// measuredRow returns a row of the table of models.
func measuredRow(name string, m wire.Measures) []string {
	return []string{
		name, humanize.FourDigits(m.AUC), humanize.FourDigits(m.Accuracy), humanize.FourDigits(m.F1),
		humanize.FourDigits(m.LogLoss), humanize.FourDigits(m.Calibration),
	}
}

// modelRows returns a row for each model that has predicted all test answers.
func (r Result) modelRows() [][]string {
	rows := [][]string{measuredRow(r.modelName(), *r.Test)}
	if r.BySkill != nil {
		rows = append(rows, measuredRow("  by skill alone", *r.BySkill))
	}
	for _, key := range []string{"logistic", "starter", "skill_mean"} {
		if m, ok := r.Baselines[key]; ok {
			rows = append(rows, measuredRow(strings.ReplaceAll(key, "_", " "), m))
		}
	}
	if e := r.Evaluation; e != nil && e.BaselineWeights != "" && e.Overlap == nil && !e.AgainstStarter {
		rows = append(rows, measuredRow(productionName(e), e.Against))
	}
	return rows
}

// modelNames maps model kinds to display names.
func modelNames() map[string]string { return map[string]string{"": "DKT", jobfile.ReKT: "ReKT"} }

func (r Result) modelName() string { return cmp.Or(modelNames()[r.Kind], r.Kind) }

// productionName labels the version that was in production during an evaluation.
func productionName(e *wire.Evaluation) string {
	if e.Baseline == 0 { // the cluster's record of the evaluation could not be read
		return "then in production"
	}
	return BaselineName(*e)
}

// printAUCInterval prints the interval, or why there is none.
func printAUCInterval(p *session.Session, r Result) {
	if in := r.Report.Interval; in != nil {
		p.Printf("AUC %.4f, 95 %% confidence interval %.4f to %.4f over %s\n",
			r.Test.AUC, in.Low, in.High, humanize.Plural(in.Students, "student"))
	} else if r.Report.NoInterval != "" {
		p.Printf("the AUC has no confidence interval: %s\n", r.Report.NoInterval)
	}
}

// printTestAnswers prints which answers the metrics cover.
func printTestAnswers(p *session.Session, r Result) {
	if r.Cut == nil {
		p.Printf("\nheld-out students, %s answers predicted\n", humanize.GroupDigits(r.Test.Answers))
		return
	}
	p.Printf("\nheld-out answers after %s, %s of %s predicted\n",
		r.Cut, humanize.GroupDigits(r.Test.Answers), humanize.GroupDigits(r.Cut.After))
	if r.NewSkillAnswers > 0 {
		p.Printf("%s held-out answers are on skills that do not occur before the cut\n", humanize.GroupDigits(r.NewSkillAnswers))
	}
}

// printOverlap prints the comparison with the production model if that comparison covers only some, or none, of the
// test students.
func printOverlap(p *session.Session, r Result) error {
	e := r.Evaluation
	if e == nil || e.Overlap == nil {
		return nil
	}
	if e.Incomparable() {
		p.Printf("\nnot compared with production: %s\n", e.Overlap)
		return nil
	}
	p.Printf("\n%s\n", e.Overlap)
	return p.PrintTable(measuresHeader, [][]string{
		measuredRow(r.modelName(), e.Paired()), measuredRow(productionName(e), e.Against),
	})
}
