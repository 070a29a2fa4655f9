package job

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (p *program) jobRunCommand() *cli.Command {
	flags := session.ClientFlags(submit.DetachFlag(), submit.SetFlag(), submit.ScheduleCheckFlag(),
		&cli.BoolFlag{Name: "release", Usage: "release the version, and store answers or the schedule, although they have an owner"},
		&cli.BoolFlag{Name: "yes", Usage: "do not ask for confirmation"})
	c := p.Command("run", "FILE", "submit a job and show its progress", flags, p.jobRun)
	c.Description = submit.JobFileHelp + submit.ScheduleHelp + `

The deploy section applies immediately, even if the run promotes nothing, and restarts a stopped
model. A run with --set leaves the settings of a deployment unchanged, unless it overrides a
deploy key and deploys its version.

A schedule owns its model once the model has a production version. Any other job for that model
is register-only, unless you pass --release: it changes nothing in production, and prints the
command that releases its version. The schedule's file still releases, unless --set overrides
more than fresh and source.accept_gap.

Only a schedule's file, or a job with --release, changes the answers that the schedule has stored.
Any other job under its name stores nothing. A run that stores answers and has fresh=true discards
those that its source no longer has. On a terminal, the command asks for confirmation first.

Ctrl-C stops waiting, but the job keeps running.
Exit codes: 0 the job succeeded, 8 the job failed, 130 interrupted.`
	return c
}

func (p *program) jobRun(c *cli.Context) error {
	f, err := submit.ReadJobText(p.Session, c)
	if err != nil {
		return err
	}
	spec, warnings, err := submit.ParseJob(c.Context, p.Session, f)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if err := p.warnAndConfirm(c, api, f, spec, warnings); err != nil {
		return err
	}
	id, err := p.submitOrSchedule(c, api, f, spec)
	if err == nil || exitcode.ClassOf(err) == exitcode.Conflict { // an active run makes a schedule refuse the new run
		p.warnOfActiveRuns(c, api, spec, id)
	}
	if err != nil {
		return err
	}
	submit.SuggestCommands(p.Session, c, id)
	if c.Bool("detach") {
		return submit.PrintID(p.Session, wire.SubmitReply{ID: id})
	}
	if err = submit.AwaitStart(c.Context, p.Session, api, spec, id); err == nil {
		err = submit.FollowToEnd(c.Context, p.Session, api, id)
	}
	return submit.NoteInterruption(p.Session, c, id, err)
}

// maxActiveRuns limits the warnings of warnOfActiveRuns for each status, because a backfill can have many active runs.
const maxActiveRuns = 3

// warnOfActiveRuns names a pipeline's active runs other than the job id, because the new run may be meant to correct them.
func (p *program) warnOfActiveRuns(c *cli.Context, api *client.Client, spec jobfile.Spec, id string) {
	if spec.Kind != "pipeline" {
		return
	}
	named := map[string]bool{id: true}
	for _, status := range []wire.Status{wire.Pending, wire.Running} {
		jobs, err := api.ListJobs(c.Context, client.JobQuery{Name: spec.Name, Status: status, Limit: maxActiveRuns})
		if err != nil {
			return // the warning must not fail the submission
		}
		for _, j := range jobs {
			if !named[j.ID] {
				p.Inform(`warning: the earlier run %s is still active; to stop it, run "cohort job stop%s %[1]s"`, j.ID, p.AddrFlag(c))
			}
			named[j.ID] = true
		}
	}
}
