package job

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/quality"
)

// maxReportBytes is the maximum size of a report, in bytes.
const maxReportBytes = 16 << 20

func (p *program) jobReportCommand() *cli.Command {
	c := p.Command("report", "JOB", "show a job's data quality report and detailed test results", session.ClientFlags(), p.jobReport)
	c.Description = `If the job has a "validate" stage, the report lists every data quality gate with its measured
value and its threshold. Otherwise, it lists the rows that were left out, with the reasons. If
the job tested a model, the report shows its metrics, the confidence interval of its AUC, the
baselines, the evaluation gates, and the skills with the lowest AUC. If the job has an
"evaluate" stage, the report also shows metrics for groups of test answers. If the dataset has
group columns (data.columns.groups), it shows metrics for each group of students.`
	return c
}

func (p *program) jobReport(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	j, err := api.JobStages(c.Context, c.Args().First(), "all")
	if err != nil {
		return err
	}
	r := report.ReadJobResult(c.Context, p.Session, api, j)
	found := testDetails{overall: r, BySkill: r.Report.Skills, StudentGroups: r.StudentGroups}
	for _, s := range j.Stages {
		if s.Kind == stagekind.Validate && s.Outputs["report"] != "" {
			return p.printReport(c, api, s.Outputs["report"], j.Stages, found)
		}
	}
	if r.Dataset != nil || r.Test != nil {
		return p.printUnvalidated(j, found)
	}
	return &exitcode.Error{Code: exitcode.NotFound, Text: fmt.Sprintf("job %s has no report yet because it has not validated any data", j.ID)}
}

// testDetails breaks down the test results of a job.
type testDetails struct {
	overall       report.Result
	BySkill       []wire.TestedSkill  `json:"by_skill,omitempty"`
	StudentGroups []wire.StudentGroup `json:"student_groups,omitempty"`
}

func (p *program) printTestDetails(details testDetails) error {
	if err := report.PrintTestResult(p.Session, details.overall); err != nil {
		return err
	}
	if err := p.printTestedSkills(details.BySkill); err != nil {
		return err
	}
	return report.PrintStudentGroups(p.Session, details.StudentGroups)
}

// printUnvalidated shows the report of a job without a validate stage.
func (p *program) printUnvalidated(j wire.JobView, details testDetails) error {
	if p.Format != "json" {
		report.PrintDataset(p.Session, j, details.overall.Dataset)
		return p.printTestDetails(details)
	}
	shown := map[string]any{}
	for key, value := range j.Result.DatasetFields() {
		shown[key] = value
	}
	if details.BySkill != nil {
		shown["by_skill"] = details.BySkill
	}
	if details.StudentGroups != nil {
		shown["student_groups"] = details.StudentGroups
	}
	return p.PrintJSON(shown)
}

// reportOutput is the JSON output of "job report".
type reportOutput struct {
	*quality.Report
	Groups *wire.AnswerGroups `json:"groups,omitempty"` // nil if the job did not evaluate a model
	testDetails
}

// printReport prints the data quality report with the given blob hash, the test details, and the results of the
// evaluate stage if there is one.
func (p *program) printReport(c *cli.Context, api *client.Client, hash string, stages []wire.StageView, details testDetails) error {
	rc, err := api.Blobs().Get(c.Context, hash)
	if err != nil {
		return err
	}
	defer rc.Close() //nolint:errcheck // read only
	data, err := io.ReadAll(io.LimitReader(rc, maxReportBytes))
	if err != nil {
		return fmt.Errorf("read report: %w", err)
	}
	r := reportOutput{testDetails: details}
	if r.Report, err = quality.DecodeReport(data); err != nil {
		return err
	}
	if r.Groups, err = readGroups(c.Context, api, stages); err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if err := r.WriteText(p.Out); err != nil {
		return err
	}
	if err := p.printTestDetails(details); err != nil {
		return err
	}
	return report.PrintGroups(p.Session, r.Groups)
}

// readGroups reads the metrics by answer group from a job's evaluation. It returns nil if the job has no evaluation or
// the report was deleted.
func readGroups(ctx context.Context, api *client.Client, stages []wire.StageView) (*wire.AnswerGroups, error) {
	k := slices.IndexFunc(stages, func(s wire.StageView) bool { return s.Kind == stagekind.Evaluate && s.Outputs["report"] != "" })
	if k < 0 {
		return nil, nil
	}
	text, err := modelref.ReadBlob(ctx, api, "evaluation", stages[k].Outputs["report"])
	if session.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var report wire.EvaluationReport
	if err := json.Unmarshal(text, &report); err != nil {
		return nil, fmt.Errorf("evaluation %s: %w", stages[k].Outputs["report"], err)
	}
	return report.Groups, nil
}
