package job

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/wire"
)

func (p *program) jobPlanCommand() *cli.Command {
	c := p.Command("plan", "FILE", "show which stages a job would run, without running it", session.ClientFlags(submit.SetFlag()), p.jobPlan)
	c.Description = submit.JobFileHelp + `

If a stage reads an external source, the plan shows that the stage would run, even though the
source may have no new data.

Exit codes: 0 nothing would run, 1 at least one stage would run, 255 error.`
	return c
}

func (p *program) jobPlan(c *cli.Context) error {
	spec, dir, err := submit.ReadSpec(p.Session, c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if err := upload.Resolve(c.Context, p.Session, nil, &spec, dir); err != nil {
		return upload.ExplainErasedUpload(c.Context, api, &spec, err)
	}
	text, err := spec.Text()
	if err != nil {
		return err
	}
	plan, err := api.Plan(c.Context, text)
	if err != nil {
		return err
	}
	submit.PrintReplyWarning(p.Session, plan.Warning)
	idOf := func(s wire.PlannedStage) string { return s.Name }
	err = session.PrintList(p.Session, plan.Stages, idOf, "STAGE | KIND | TASKS | AFTER | ACTION | WHY", func(s wire.PlannedStage) []string {
		return []string{s.Name, string(s.Kind), fmt.Sprint(s.Tasks), humanize.ValueOrDash(strings.Join(s.After, ",")), string(s.Action), s.Why}
	})
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(plan.Stages, func(s wire.PlannedStage) bool { return s.Action != wire.ActionReuse }) {
		p.Inform("nothing to do: nothing has changed")
		return nil
	}
	return exitcode.ErrWouldChange
}
