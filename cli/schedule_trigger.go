package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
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
	if err := p.awaitRun(c.Context, api, name, r.ID); err != nil {
		return err
	}
	return p.followToEnd(c.Context, api, r.ID)
}

// submitOrSchedule submits a job. If the job has a schedule, it also saves the schedule, unless saveWithoutRunOverrides
// decides to leave it unchanged. spec is the parsed file with the --set overrides applied.
func (p *program) submitOrSchedule(c *cli.Context, api *client.Client, f jobText, spec jobfile.Spec) (id string, err error) {
	if spec.Schedule.Cron == "" {
		if c.IsSet("check-index") {
			return "", usagef("--check-index applies only to job files with a schedule")
		}
		return p.submit(c.Context, api, spec, f.dir)
	}
	if kept := f.scheduleOverrides(); len(kept) < len(f.set) {
		if err := p.saveWithoutRunOverrides(c, api, f, spec.Name, kept); err != nil {
			return "", err
		}
		return p.submit(c.Context, api, spec, f.dir)
	}
	if err := p.storeSchedule(c, api, spec, f.dir); err != nil {
		return "", err
	}
	r, err := api.TriggerSchedule(c.Context, spec.Name)
	if err != nil {
		return "", fmt.Errorf("the schedule was saved, but the immediate run could not start: %w", err)
	}
	return r.ID, nil
}

// storeSchedule uploads a job's files, and saves the job as a schedule.
func (p *program) storeSchedule(c *cli.Context, api *client.Client, spec jobfile.Spec, dir string) error {
	if err := p.resolve(c.Context, api.Blobs(), &spec, dir); err != nil {
		return err
	}
	text, err := spec.Text()
	if err != nil {
		return err
	}
	if _, err := api.PutSchedule(c.Context, wire.ScheduleRequest{Spec: text, CheckIndex: checkRequest(c).CheckIndex}); err != nil {
		return err
	}
	s, err := api.Schedule(c.Context, spec.Name)
	if err != nil {
		return err
	}
	p.inform("schedule %s is stored; next: %s; starting a run now", s.Name, formatNextRun(s))
	return nil
}

// scheduleOverrides returns the --set overrides that change the schedule itself: its name and its schedule section. All
// other overrides apply to a single run.
func (f jobText) scheduleOverrides() (kept []string) {
	for _, s := range f.set {
		key, _, _ := strings.Cut(s, "=")
		if key == "name" || key == "schedule" || strings.HasPrefix(key, "schedule.") {
			kept = append(kept, s)
		}
	}
	return kept
}

// saveWithoutRunOverrides saves the schedule without the --set overrides that apply only to this run. The last argument
// holds the remaining overrides, from scheduleOverrides. If there are none and the schedule already exists, the
// schedule is left unchanged.
func (p *program) saveWithoutRunOverrides(c *cli.Context, api *client.Client, f jobText, name string, kept []string) error {
	s, err := api.Schedule(c.Context, name)
	reply, refused := errors.AsType[*wire.Error](err)
	if err != nil && (!refused || reply.Code != wire.CodeNotFound) {
		return err
	}
	if err == nil && len(kept) == 0 {
		if want := checkRequest(c).CheckIndex; want != 0 && want != s.ModifyIndex {
			return &exitError{code: exitConflict, text: fmt.Sprintf("schedule %s has changed: its index is %d, not %d", name, s.ModifyIndex, want)}
		}
		p.inform("schedule %s keeps its settings: --set applies only to this run", name)
		return nil
	}
	spec, _, err := f.parse(c.Context, kept)
	if err != nil {
		// err is not wrapped, because p.report would then print only the job file errors and drop this explanation.
		return &exitError{code: exitFailed, text: "the schedule cannot be saved because the job file is invalid without --set, which applies only to this run: " + err.Error()}
	}
	return p.storeSchedule(c, api, spec, f.dir)
}

// awaitStart waits until a scheduled job's run has started. It returns immediately if spec has no schedule.
func (p *program) awaitStart(ctx context.Context, api *client.Client, spec jobfile.Spec, id string) error {
	if spec.Schedule.Cron == "" {
		return nil
	}
	return p.awaitRun(ctx, api, spec.Name, id)
}

// awaitRun waits until a triggered run has started.
func (p *program) awaitRun(ctx context.Context, api *client.Client, name, id string) error {
	for told := false; ; {
		_, _, err := api.Job(ctx, id, 0, 0)
		reply, ok := errors.AsType[*wire.Error](err)
		if err == nil || !ok || reply.Code != wire.CodeNotFound {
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
		if len(s.Waiting) == 0 && !slices.ContainsFunc(s.Runs, func(f wire.Firing) bool { return f.Job == id }) {
			return &exitError{code: exitConflict, text: fmt.Sprintf("job %s was not started; see cohort schedule show %s", id, name)}
		}
		if !sleep.For(ctx, followEvery) {
			return ctx.Err()
		}
	}
}
