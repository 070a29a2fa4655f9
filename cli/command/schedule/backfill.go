package schedule

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) scheduleBackfillCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "from", Usage: "start `TIME` of the backfill range: YYYY-MM-DD in the schedule's time zone, or RFC 3339"},
		&cli.StringFlag{Name: "to", Usage: "end `TIME` of the backfill range (exclusive)"},
		&cli.IntFlag{Name: "parallel", Value: 1, Usage: "run at most `N` jobs at a time"},
		&cli.IntFlag{Name: "priority", Usage: "`PRIORITY` of the runs (default: the schedule's priority minus 50)"},
		&cli.BoolFlag{Name: "stop-on-failure", Usage: "stop starting new runs as soon as a run fails"},
		&cli.StringFlag{Name: "stop", Usage: "stop the backfill with this `ID` and its running jobs, instead of starting a backfill"},
		&cli.StringFlag{Name: "reason", Usage: "`TEXT` to record as the reason for --stop"},
	)
	c := p.Command("backfill", "NAME", "run a schedule's job for each scheduled time in a past range", flags, p.scheduleBackfill)
	c.Description = `Starts one run for each time in the range that matches the schedule. No new run starts while a
higher-priority job is waiting for workers. The backfill continues after a leader change. Use
"cohort schedule show NAME" to see its progress.`
	return c
}

func (p *program) scheduleBackfill(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	if id := c.String("stop"); id != "" {
		return p.stopBackfill(c, api, name, id)
	}
	for _, flag := range []string{"from", "to"} {
		if c.String(flag) == "" {
			return exitcode.Usagef("cohort schedule backfill needs --%s", flag)
		}
	}
	q := wire.BackfillRequest{
		From: c.String("from"), To: c.String("to"), Parallel: c.Int("parallel"), StopOnFailure: c.Bool("stop-on-failure"),
	}
	if c.IsSet("priority") {
		n := c.Int("priority")
		q.Priority = &n
	}
	r, err := api.Backfill(c.Context, name, q)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	p.Printf("%s\n", r.ID)
	p.Inform("to see the progress, run: cohort schedule show%s %s", p.AddrFlag(c), name)
	return nil
}

func (p *program) stopBackfill(c *cli.Context, api *client.Client, name, id string) error {
	for _, flag := range []string{"from", "to", "parallel", "priority", "stop-on-failure"} {
		if c.IsSet(flag) {
			return exitcode.Usagef("--stop cannot be combined with --%s", flag)
		}
	}
	r, err := api.StopBackfill(c.Context, name, id, wire.StopRequest{Reason: c.String("reason")})
	if err != nil {
		return err
	}
	return p.PrintChange(r, "stopped")
}
