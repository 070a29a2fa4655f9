package job

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

// warnAndConfirm prints a job file's warnings, and asks a user at a terminal before the run discards stored answers.
func (p *program) warnAndConfirm(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec, warnings []string) error {
	discards, err := p.discardsAnswers(c, api, f, spec)
	if err != nil {
		return err
	}
	if !discards {
		warnings = jobfile.WithoutFreshWarning(warnings)
	}
	submit.PrintWarnings(p.Session, warnings)

	isInteractive := session.OnTerminal(p.In) && session.OnTerminal(p.Err.W) && !c.Bool("yes")
	if !discards || !isInteractive || p.Confirm(c.Context, "Discard any stored answers that the source no longer has?") {
		return nil
	}
	return cmp.Or[error](c.Err(), &exitcode.Error{Code: exitcode.Failed, Text: "nothing was changed"})
}

// discardsAnswers reports whether a run would discard stored answers. Under a schedule's name, only the cluster knows that.
func (p *program) discardsAnswers(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec) (bool, error) {
	replacesSchedule := spec.Schedule.Cron != "" && !f.HasRunOverrides()
	if !spec.DiscardsStoredAnswers() || replacesSchedule {
		return spec.DiscardsStoredAnswers(), nil
	}
	schedule, err := findSchedule(c.Context, api, spec.Name)
	if err != nil || schedule == nil {
		return true, err
	}

	planned, _, err := f.Parse(c.Context, f.Set) // a copy, because resolving the files changes the stages
	if err != nil {
		return true, err
	}
	if err := upload.Resolve(c.Context, p.Session, nil, &planned, f.Dir); err != nil {
		return true, upload.ExplainErasedUpload(c.Context, api, &planned, err)
	}
	text, err := planned.Text()
	if err != nil {
		return true, err
	}
	plan, err := api.PlanJob(c.Context, singleRunRequest(c, f, text))
	return !plan.ReadOnly, err
}
