package cli

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/cron"
	"cohort/coordinator/wire"
)

func (p *program) scheduleCommand() *cli.Command {
	return &cli.Command{
		Name: "schedule", Usage: "manage scheduled jobs", HideHelp: true,
		Subcommands: []*cli.Command{
			p.scheduleListCommand(), p.scheduleShowCommand(), p.schedulePauseCommand(), p.scheduleResumeCommand(),
			p.scheduleTriggerCommand(), p.scheduleBackfillCommand(), p.scheduleDeleteCommand(),
		},
	}
}

const scheduleHelp = `

If the job file has a schedule section, the command saves the schedule and runs the job once
immediately. An existing schedule with the same name is replaced, and the command prints the
changes. Overrides from --set apply only to this run and do not change a saved schedule. The
exceptions are overrides of the "name" and "schedule" keys.`

func (p *program) scheduleListCommand() *cli.Command {
	return p.command("list", "", "list schedules", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		all, err := api.Schedules(c.Context)
		if err != nil {
			return err
		}
		now := time.Now()
		return printList(p, all, func(s wire.ScheduleView) string { return s.Name },
			"NAME | CRON | ZONE | NEXT | LAST RUN | STATUS | WARNING", func(s wire.ScheduleView) []string {
				run := lastRun(s)
				status, warning := scheduleStatus(s)
				return []string{s.Name, s.When.Cron, s.When.Zone, formatNextRun(s), timeAgo(run.Settled, now), valueOrDash(status), valueOrDash(oneLine(warning))}
			})
	})
}

// scheduleStatus returns the status and the warning of a schedule's last run. If later runs were skipped, it reports them
// instead of that run's success.
func scheduleStatus(s wire.ScheduleView) (status, warning string) {
	run := lastRun(s)
	status = string(run.Status)
	skipped := s.SkippedRuns()
	if len(skipped) == 0 {
		return status, run.Warning
	}
	newest := skipped[len(skipped)-1]
	if run.Status == wire.Done || run.Status == "" {
		status = string(newest.State)
	}
	warning = fmt.Sprintf("%d %s: %s", len(skipped), newest.State, newest.Reason)
	if run.Warning != "" {
		warning = run.Warning + "; " + warning
	}
	return status, warning
}

// formatNextRun formats the time of a schedule's next run in the schedule's time zone.
func formatNextRun(s wire.ScheduleView) string {
	if s.Paused {
		return "paused"
	}
	return formatInZone(s.Next, s.When.Zone)
}

func formatInZone(ms int64, name string) string {
	zone, err := cron.Zone(name)
	if err != nil {
		zone = time.UTC
	}
	return cron.Text(ms, zone)
}

// lastRun returns the most recent scheduled run that was started.
func lastRun(s wire.ScheduleView) (last wire.FiringView) {
	for _, f := range s.History {
		if f.State == wire.FiringStarted {
			last = f
		}
	}
	return last
}

// scheduleChange returns a command that changes one schedule by calling the given function. The command then prints the
// schedule's name and did, a confirmation such as "paused".
func (p *program) scheduleChange(name, usage, did string, do func(*client.Client, *cli.Context, string) (wire.SubmitReply, error)) *cli.Command {
	return p.command(name, "NAME", usage, clientFlags(scheduleCheckFlag()), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		r, err := do(api, c, c.Args().First())
		if err != nil {
			return err
		}
		return p.printChange(r, did)
	})
}

func (p *program) printChange(r wire.SubmitReply, did string) error {
	if p.format == "json" {
		return p.printJSON(r)
	}
	if !p.quiet {
		p.printf("%s %s\n", r.ID, did)
	}
	return nil
}

func scheduleCheckFlag() cli.Flag {
	return &cli.UintFlag{Name: "check-index", Usage: "fail unless the schedule's modify_index is still `N`"}
}

func checkRequest(c *cli.Context) wire.CheckRequest {
	return wire.CheckRequest{CheckIndex: uint64(c.Uint("check-index"))}
}

func (p *program) schedulePauseCommand() *cli.Command {
	c := p.scheduleChange("pause", "pause a schedule; running jobs continue", "paused",
		func(api *client.Client, c *cli.Context, name string) (wire.SubmitReply, error) {
			return api.PauseSchedule(c.Context, name, checkRequest(c))
		})
	c.Description = "While the schedule is paused, its runs are skipped. Resuming it does not start the skipped runs."
	return c
}

func (p *program) scheduleResumeCommand() *cli.Command {
	return p.scheduleChange("resume", "resume a paused schedule", "resumed",
		func(api *client.Client, c *cli.Context, name string) (wire.SubmitReply, error) {
			return api.ResumeSchedule(c.Context, name, checkRequest(c))
		})
}

func (p *program) scheduleDeleteCommand() *cli.Command {
	c := p.scheduleChange("delete", "delete a schedule and its backfills", "deleted",
		func(api *client.Client, c *cli.Context, name string) (wire.SubmitReply, error) {
			return api.DeleteSchedule(c.Context, name, checkRequest(c))
		})
	c.Description = "The schedule's jobs are kept, and running jobs continue."
	return c
}
