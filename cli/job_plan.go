package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) jobPlanCommand() *cli.Command {
	c := p.command("plan", "FILE", "show which stages a job would run, without running it", clientFlags(setFlag()), p.jobPlan)
	c.Description = jobFileHelp + `

If a stage reads an external source, the plan shows that the stage would run, even though the
source may have no new data.

Exit codes: 0 nothing would run, 1 at least one stage would run, 255 error.`
	return c
}

func (p *program) jobPlan(c *cli.Context) error {
	spec, dir, err := p.readSpec(c)
	if err != nil {
		return err
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	if err := p.resolve(c.Context, nil, &spec, dir); err != nil {
		return explainErasedUpload(c.Context, api, &spec, err)
	}
	text, err := spec.Text()
	if err != nil {
		return err
	}
	plan, err := api.Plan(c.Context, text)
	if err != nil {
		return err
	}
	err = printList(p, plan.Stages, func(s wire.PlannedStage) string { return s.Name },
		"STAGE | KIND | TASKS | AFTER | ACTION | WHY", func(s wire.PlannedStage) []string {
			return []string{s.Name, string(s.Kind), fmt.Sprint(s.Tasks), valueOrDash(strings.Join(s.After, ",")), string(s.Action), s.Why}
		})
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(plan.Stages, func(s wire.PlannedStage) bool { return s.Action != wire.ActionReuse }) {
		p.inform("nothing to do: nothing has changed")
		return nil
	}
	return errWouldChange
}
