package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (p *program) jobRunCommand() *cli.Command {
	flags := clientFlags(detachFlag(), setFlag(), scheduleCheckFlag(), &cli.BoolFlag{Name: "yes", Usage: "do not ask for confirmation"})
	c := p.command("run", "FILE", "submit a job and show its progress", flags, p.jobRun)
	c.Description = jobFileHelp + scheduleHelp + `

The deploy section applies immediately, even if the run promotes nothing, and restarts a stopped
model. A run with --set leaves the settings of a deployment unchanged, unless it overrides a
deploy key and deploys its version.

A run with fresh=true discards the stored answers that its source no longer has, also for later
runs. On a terminal, the command asks for confirmation first.

Ctrl-C stops waiting, but the job keeps running.
Exit codes: 0 the job succeeded, 8 the job failed, 130 interrupted.`
	return c
}

func (p *program) jobRun(c *cli.Context) error {
	f, err := p.readJobText(c)
	if err != nil {
		return err
	}
	spec, err := p.parseJob(c.Context, f)
	if err != nil {
		return err
	}
	if err := p.confirmFreshRun(c, spec); err != nil {
		return err
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	id, err := p.submitOrSchedule(c, api, f, spec)
	if err == nil || classOf(err) == exitConflict { // an active run makes a schedule refuse the new run
		p.warnOfActiveRuns(c, api, spec, id)
	}
	if err != nil {
		return err
	}
	p.suggestCommands(c, id)
	if c.Bool("detach") {
		return p.printID(wire.SubmitReply{ID: id})
	}
	if err = p.awaitStart(c.Context, api, spec, id); err == nil {
		err = p.followToEnd(c.Context, api, id)
	}
	return p.noteInterruption(c, id, err)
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
				p.inform(`warning: the earlier run %s is still active; to stop it, run "cohort job stop%s %[1]s"`, j.ID, p.addrFlag(c))
			}
			named[j.ID] = true
		}
	}
}

// noteInterruption tells the user that a job continues, if Ctrl-C has ended the command that followed it. It returns err.
func (p *program) noteInterruption(c *cli.Context, id string, err error) error {
	if err != nil && c.Err() != nil {
		p.inform("\njob %s continues in the background; to follow it again, run\n  cohort job wait%s %s", id, p.addrFlag(c), id)
	}
	return err
}

// confirmFreshRun asks a user at a terminal before a run discards stored answers. Scripts get only the job file's warning.
func (p *program) confirmFreshRun(c *cli.Context, spec jobfile.Spec) error {
	isInteractive := onTerminal(p.in) && onTerminal(p.err.w) && !c.Bool("yes")
	if !isInteractive || !spec.DiscardsStoredAnswers() {
		return nil
	}
	if p.confirm(c.Context, "Discard any stored answers that the source no longer has?") {
		return nil
	}
	return cmp.Or[error](c.Err(), &exitError{code: exitFailed, text: "nothing was changed"})
}

// submit uploads a job's files and submits the job. overrides lists the keys that were changed for this run only.
func (p *program) submit(ctx context.Context, api *client.Client, spec jobfile.Spec, dir string, overrides ...string) (id string, err error) {
	if err := p.resolve(ctx, api.Blobs(), &spec, dir); err != nil {
		return "", explainErasedUpload(ctx, api, &spec, err)
	}
	text, err := spec.Text()
	if err != nil {
		return "", err
	}
	r, err := api.SubmitJob(ctx, submitRequest(text, overrides))
	return r.ID, err
}

// addrFlag returns the --addr flag that a suggested command needs to reach the same cluster, or "" if it needs none.
func (p *program) addrFlag(c *cli.Context) string {
	if a := c.String("addr"); a != defaultAddr && p.env["COHORT_ADDR"] == "" {
		return " --addr " + a
	}
	return ""
}

func (p *program) suggestCommands(c *cli.Context, id string) {
	var b strings.Builder
	fmt.Fprintf(&b, "job %s submitted; useful commands:\n", id)
	for _, verb := range []string{"status", "logs -f", "wait", "stop"} {
		fmt.Fprintf(&b, "  cohort job %s%s %s\n", verb, p.addrFlag(c), id)
	}
	p.inform("%s", strings.TrimRight(b.String(), "\n"))
}

// followToEnd follows a job and prints its final state. If the job did not succeed, it returns an error with exit code
// 3 for a failed gate, and 8 otherwise.
func (p *program) followToEnd(ctx context.Context, api *client.Client, id string) error {
	j, err := p.follow(ctx, api, id)
	if err != nil {
		return err
	}
	if err := p.printEnd(ctx, api, j); err != nil {
		return err
	}
	if p.format != "json" {
		p.printDeploymentOf(ctx, api, j)
	}
	p.warnOfFailedGates(ctx, api, j)
	p.printFailedOutput(ctx, api, j)
	return jobError(j)
}

// printEnd prints a followed job's final state as JSON, or its results as a table.
func (p *program) printEnd(ctx context.Context, api *client.Client, j wire.JobView) error {
	if p.format == "json" {
		return p.printJSON(j)
	}
	return p.printJobOutcome(ctx, api, j)
}

func jobError(j wire.JobView) error {
	if j.Status == wire.Done {
		return nil
	}
	reason := j.Reason
	if reason == "" {
		reason = "no reason was given"
	}
	code := exitJobFailed
	for _, s := range j.Stages {
		if s.Cause == wire.CauseGate {
			code = exitGate
		}
	}
	return &exitError{code: code, text: fmt.Sprintf("job %s %s: %s", j.ID, j.Status, reason)}
}

// isUnreachable reports whether err means that the cluster is temporarily unreachable or has no leader.
func isUnreachable(err error) bool {
	if reply, ok := errors.AsType[*wire.Error](err); ok {
		return reply.Code == wire.CodeNoLeader
	}
	return classOf(err) == exitUnavailable
}
