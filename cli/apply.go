package cli

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/cli/apply"
	"cohort/cli/fields"
	"cohort/coordinator/jobfile"
)

func (p *program) applyCommand() *cli.Command {
	flags := clientFlags(
		// Unlike in kubectl, -f is a boolean and FOLDER is a positional argument. Other commands have a boolean -f, and
		// the parser requires a flag name to take a value in all commands or in none.
		&cli.BoolFlag{Name: "f", Usage: "has no effect; accepted so that \"apply -f FOLDER\" works as in kubectl"},
		&cli.BoolFlag{Name: "dry-run", Usage: "show the changes without applying them"},
		&cli.BoolFlag{Name: "prune", Usage: "delete schedules that are not defined in any of the files"},
	)
	c := p.command("apply", "FOLDER", "apply the schedules, deployments and alert rules defined in a directory", flags, p.apply)
	c.Description = `FOLDER is a directory of .yaml files, or a single file. Each file contains a job with a schedule, a
deployment, or an alerts section. See "cohort docs gitops". All files are validated first. If
any file has an error, nothing is changed.

Exit codes with --dry-run: 0 no changes, 1 changes are pending, 255 error.`
	return c
}

func (p *program) apply(c *cli.Context) error {
	dir, err := apply.Read(c.Args().First())
	if err != nil {
		p.inform("nothing was changed because of these errors:")
		return err
	}
	p.printWarnings(dir.Warnings)
	api, err := p.client(c)
	if err != nil {
		return err
	}
	planner := apply.Planner{API: api, Prune: c.Bool("prune"), Resolve: func(ctx context.Context, spec *jobfile.Spec, dir string, upload bool) error {
		if !upload {
			return explainErasedUpload(ctx, api, spec, p.resolve(ctx, nil, spec, dir))
		}
		return explainErasedUpload(ctx, api, spec, p.resolve(ctx, api.Blobs(), spec, dir))
	}}
	changes, err := planner.Plan(c.Context, dir)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	changed := false
	for k := range changes {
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
		return errWouldChange
	}
	return nil
}

func (p *program) printChanges(changes []apply.Change) error {
	err := printList(p, changes, func(c apply.Change) string { return c.What + " " + c.Name }, "WHAT | NAME | ACTION | FILE",
		func(c apply.Change) []string { return []string{c.What, c.Name, c.Action, valueOrDash(c.File)} })
	if err != nil || p.format == "json" || p.quiet {
		return err
	}
	for _, c := range changes {
		if c.Why != "" {
			p.printf("\n%s %s is waiting: %s\n", c.What, c.Name, c.Why)
		}
		if len(c.Fields) == 0 {
			continue
		}
		p.printf("\n")
		if err := p.printTable(fmt.Sprintf("%s %s | BEFORE | AFTER", c.What, c.Name), differenceRows(c.Fields)); err != nil {
			return err
		}
	}
	return nil
}

// differenceRows returns a table row for each changed field: its name, its old value and its new value.
func differenceRows(changes []fields.Difference) [][]string {
	rows := make([][]string, len(changes))
	for k, f := range changes {
		rows[k] = []string{f.Field, valueOrDash(oneLine(f.A)), valueOrDash(oneLine(f.B))}
	}
	return rows
}
