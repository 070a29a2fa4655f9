// Package apply implements "cohort apply", which reconciles a cluster with a directory of files.
package apply

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/cli/apply"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
)

type program struct{ *session.Session }

// Command returns the command "cohort apply".
func Command(s *session.Session) *cli.Command { return (&program{s}).applyCommand() }

func (p *program) applyCommand() *cli.Command {
	flags := session.ClientFlags(
		// Unlike in kubectl, -f is a boolean and FOLDER is a positional argument. Other commands have a boolean -f, and
		// the parser requires a flag name to take a value in all commands or in none.
		&cli.BoolFlag{Name: "f", Usage: "has no effect; accepted so that \"apply -f FOLDER\" works as in kubectl"},
		&cli.BoolFlag{Name: "dry-run", Usage: "show the changes without applying them"},
		&cli.BoolFlag{Name: "prune", Usage: "delete schedules that are not defined in any of the files"},
	)
	c := p.Command("apply", "FOLDER", "apply the schedules, deployments and alert rules defined in a directory", flags, p.apply)
	c.Description = `FOLDER is a directory of .yaml files, or a single file. Each file contains a job with a schedule, a
deployment, or an alerts section. See "cohort docs gitops". All files are validated first. If
any file has an error, nothing is changed.

Exit codes with --dry-run: 0 no changes, 1 changes are pending, 255 error.`
	return c
}

func (p *program) apply(c *cli.Context) error {
	dir, err := apply.Read(c.Args().First())
	if err != nil {
		p.Inform("nothing was changed because of these errors:")
		return err
	}
	submit.PrintWarnings(p.Session, dir.Warnings)
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	planner := apply.Planner{
		API: api, Prune: c.Bool("prune"),
		Resolve: func(ctx context.Context, spec *jobfile.Spec, dir string, store bool) error {
			if !store {
				return upload.ExplainErasedUpload(ctx, api, spec, upload.Resolve(ctx, p.Session, nil, spec, dir))
			}
			return upload.ExplainErasedUpload(ctx, api, spec, upload.Resolve(ctx, p.Session, api.Blobs(), spec, dir))
		},
	}
	changes, err := planner.Plan(c.Context, dir)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	changed := false
	for k := range changes {
		submit.PrintReplyWarning(p.Session, changes[k].Warning)
		if action := changes[k].Action; action == apply.Keep || action == apply.Wait {
			continue
		}
		changed = true
		if c.Bool("dry-run") {
			continue
		}
		if err := changes[k].Do(c.Context); err != nil {
			return fmt.Errorf("%w; all earlier changes were applied; run the command again to apply the rest", err)
		}
	}
	if err := p.printChanges(changes); err != nil {
		return err
	}
	if changed && c.Bool("dry-run") {
		return exitcode.ErrWouldChange
	}
	return nil
}

func (p *program) printChanges(changes []apply.Change) error {
	err := session.PrintList(p.Session, changes, func(c apply.Change) string { return c.What + " " + c.Name }, "WHAT | NAME | ACTION | FILE",
		func(c apply.Change) []string { return []string{c.What, c.Name, c.Action, humanize.ValueOrDash(c.File)} })
	if err != nil || p.Format == "json" || p.Quiet {
		return err
	}
	for _, c := range changes {
		if c.Why != "" {
			p.Printf("\n%s %s is waiting: %s\n", c.What, c.Name, c.Why)
		}
		if len(c.Fields) == 0 {
			continue
		}
		p.Printf("\n")
		if err := p.PrintTable(fmt.Sprintf("%s %s | BEFORE | AFTER", c.What, c.Name), report.DifferenceRows(c.Fields)); err != nil {
			return err
		}
	}
	return nil
}
