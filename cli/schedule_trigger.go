package cli

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/cron"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

func (p *program) scheduleTriggerCommand() *cli.Command {
	flags := clientFlags(&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "exit without waiting for the run"})
	c := p.command("trigger", "NAME", "run a schedule's job now and show its progress", flags, p.scheduleTrigger)
	c.Description = `If the previous run is still in progress, the schedule's overlap policy applies: "skip" rejects
the new run, "queue" makes it wait, and "stop" stops the previous run.

Exit codes: 0 the run succeeded, 5 it was rejected, 8 it failed, 130 interrupted.`
	return c
}

func (p *program) scheduleTrigger(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	r, err := api.TriggerSchedule(c.Context, name)
	if err != nil {
		return err
	}
	if c.Bool("detach") {
		if p.format == "json" {
			return p.printJSON(r)
		}
		p.printf("%s\n", r.ID)
		return nil
	}
	if err = p.awaitRun(c.Context, api, name, r.ID); err == nil {
		err = p.followToEnd(c.Context, api, r.ID)
	}
	return p.noteInterruption(c, r.ID, err)
}

// awaitStart waits until a scheduled job's run has started. It returns immediately if spec has no schedule.
func (p *program) awaitStart(ctx context.Context, api *client.Client, spec jobfile.Spec, id string) error {
	if spec.Schedule.Cron == "" {
		return nil
	}
	return p.awaitRun(ctx, api, spec.Name, id)
}

// scheduledRunID matches the ID of a schedule's run; see periodic.RunOf. The group is the schedule's name.
var scheduledRunID = regexp.MustCompile(`^(.+)-t?\d{8}T\d+Z$`)

// awaitQueuedRun waits until a run has left its schedule's queue. It returns immediately for any other ID.
func (p *program) awaitQueuedRun(ctx context.Context, api *client.Client, id string) error {
	match := scheduledRunID.FindStringSubmatch(id)
	if match == nil {
		return nil
	}
	s, err := api.Schedule(ctx, match[1])
	if isNotFound(err) { // a job outlives its schedule
		return nil
	}
	if err != nil || !isQueued(&s.Schedule, id) {
		return err
	}
	return p.awaitRun(ctx, api, s.Name, id)
}

// isQueued reports whether the run with the given job ID is in a schedule's queue.
func isQueued(s *wire.Schedule, id string) bool {
	stamp, isTriggered := strings.CutPrefix(strings.TrimPrefix(id, s.Name+"-"), "t")
	return slices.ContainsFunc(s.Waiting, func(f wire.Firing) bool {
		return cron.Stamp(f.At) == stamp && (f.By == wire.ByTrigger) == isTriggered
	})
}

// awaitRun waits until a triggered run has started.
func (p *program) awaitRun(ctx context.Context, api *client.Client, name, id string) error {
	for told := false; ; {
		_, _, err := api.Job(ctx, id, 0, 0)
		if !isNotFound(err) {
			return err
		}
		s, err := api.Schedule(ctx, name)
		if err != nil {
			return err
		}
		if !told {
			p.inform("waiting: %s is still running", s.Run)
			told = true
		}
		if !isQueued(&s.Schedule, id) && !slices.ContainsFunc(s.Runs, func(f wire.Firing) bool { return f.Job == id }) {
			return &exitError{code: exitConflict, text: fmt.Sprintf("job %s was not started; see cohort schedule show %s", id, name)}
		}
		if !sleep.For(ctx, followEvery) {
			return ctx.Err()
		}
	}
}
