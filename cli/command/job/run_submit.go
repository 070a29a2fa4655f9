package job

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/apply"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// submitOrSchedule submits a job. If the job has a schedule, it also saves the schedule, unless saveWithoutRunOverrides
// decides to leave it unchanged. spec is the parsed file with the --set overrides applied.
func (p *program) submitOrSchedule(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec) (id string, err error) {
	switch {
	case spec.Schedule.Cron == "" && c.IsSet("check-index"):
		return "", exitcode.Usagef("--check-index applies only to job files with a schedule")
	case spec.Schedule.Cron == "" && slices.Contains(f.OverriddenKeys(), "schedule"): // the user wants a single run
	case spec.Schedule.Cron == "":
		err = p.warnOfRemainingSchedule(c.Context, api, spec.Name)
	case f.HasRunOverrides():
		err = p.saveWithoutRunOverrides(c, api, f, spec.Name, f.ScheduleOverrides())
	default:
		return p.storeAndTrigger(c, api, f, spec)
	}
	if err != nil {
		return "", err
	}
	return p.submitOnce(c, api, f, spec)
}

// submitOnce submits a job that is not a run of a schedule.
func (p *program) submitOnce(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec) (id string, err error) {
	changes, err := apply.DeploymentChanges(c.Context, api, spec)
	if err != nil {
		return "", err
	}
	text, err := submit.UploadFiles(c.Context, p.Session, api, spec, f.Dir)
	if err != nil {
		return "", err
	}
	r, err := submit.Send(c.Context, p.Session, api, singleRunRequest(c, f, text))
	if err != nil || r.RegisterOnly || r.OwningSchedule != "" {
		return r.ID, err
	}
	if len(f.Set) == 0 {
		p.reportDifferences("deployment "+spec.Register.Model, changes)
	} else if len(changes) > 0 {
		p.Inform("warning: deployment %s differs from the job's deploy section; with --set, that section applies only if "+
			"a deploy key is overridden and the run deploys its version", spec.Register.Model)
	}
	return r.ID, nil
}

// singleRunRequest returns the request for a job that is not a run of a schedule. text is its file with the overrides applied.
func singleRunRequest(c *cli.Context, f submit.JobText, text string) wire.SubmitRequest {
	q := wire.SubmitRequest{Spec: text, Overrides: strings.Join(f.OverriddenKeys(), ","), Release: c.Bool("release")}
	q.KeepDeployment = len(f.Set) > 0 // a leader of the previous release does not derive it from the overrides
	return q
}

// storeAndTrigger saves a job as a schedule, and starts a run of it.
func (p *program) storeAndTrigger(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec) (id string, err error) {
	changes, err := apply.DeploymentChanges(c.Context, api, spec)
	if err != nil {
		return "", err
	}
	if err := p.storeSchedule(c, api, f, spec); err != nil {
		return "", err
	}
	p.reportDifferences("deployment "+spec.Register.Model, changes)
	r, err := api.TriggerSchedule(c.Context, spec.Name)
	if err != nil {
		return "", fmt.Errorf("the schedule was saved, but the immediate run could not start: %w", err)
	}
	return r.ID, nil
}

// storeSchedule uploads a job's files, and saves the job as a schedule.
func (p *program) storeSchedule(c *cli.Context, api *client.Client, f submit.JobText, spec jobfile.Spec) error {
	if err := upload.Resolve(c.Context, p.Session, api.Blobs(), &spec, f.Dir); err != nil {
		return upload.ExplainErasedUpload(c.Context, api, &spec, err)
	}
	text, err := spec.Text()
	if err != nil {
		return err
	}
	old, err := findSchedule(c.Context, api, spec.Name)
	if err != nil {
		return err
	}
	q := wire.ScheduleRequest{Spec: text, CheckIndex: submit.CheckRequest(c).CheckIndex, KeepDeployment: f.HasRunOverrides()}
	q.Release = c.Bool("release")
	stored, err := api.PutSchedule(c.Context, q)
	if err != nil {
		return err
	}
	if !f.HasRunOverrides() { // otherwise the run is submitted separately, and gets its own warning
		submit.PrintReplyWarning(p.Session, stored.Warning)
	}
	s, err := api.Schedule(c.Context, spec.Name)
	if err != nil {
		return err
	}
	p.Inform("schedule %s is stored; next: %s; starting a run now", s.Name, humanize.FormatNextRun(s))
	if old != nil {
		p.reportScheduleChange(s.Name, old.Spec, text)
	}
	return nil
}

// findSchedule returns a stored schedule, or nil if it does not exist.
func findSchedule(ctx context.Context, api *client.Client, name string) (*wire.ScheduleView, error) {
	s, err := api.Schedule(ctx, name)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		return nil, nil
	}
	return &s, err
}

// saveWithoutRunOverrides saves the schedule without the --set overrides that apply only to this run. The last argument
// holds the remaining overrides, from ScheduleOverrides. If there are none and the schedule already exists, the
// schedule is left unchanged.
func (p *program) saveWithoutRunOverrides(c *cli.Context, api *client.Client, f submit.JobText, name string, kept []string) error {
	s, err := findSchedule(c.Context, api, name)
	if err != nil {
		return err
	}
	if s != nil && len(kept) == 0 {
		if want := submit.CheckRequest(c).CheckIndex; want != 0 && want != s.ModifyIndex {
			return &exitcode.Error{
				Code: exitcode.Conflict,
				Text: fmt.Sprintf("schedule %s has changed: its index is %d, not %d", name, s.ModifyIndex, want),
			}
		}
		p.Inform("schedule %s keeps its settings: the --set overrides are not saved", name)
		return nil
	}
	spec, _, err := f.Parse(c.Context, kept)
	if err != nil {
		// err is not wrapped, because p.report would then print only the job file errors and drop this explanation.
		return &exitcode.Error{
			Code: exitcode.Failed,
			Text: "the schedule cannot be saved because the job file is invalid without --set, which applies only to this run: " + err.Error(),
		}
	}
	return p.storeSchedule(c, api, f, spec)
}
