// Package audit implements "cohort audit", which reads and verifies the audit log.
package audit

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
	"cohort/dataplane/support/duration"
)

type program struct{ *session.Session }

// Command returns the command "cohort audit".
func Command(s *session.Session) *cli.Command { return (&program{s}).auditCommand() }

func (p *program) auditCommand() *cli.Command {
	return &cli.Command{
		Name: "audit", Usage: "read, verify and export the audit trail", HideHelp: true,
		Subcommands: []*cli.Command{p.auditTailCommand(), p.auditVerifyCommand(), p.auditExportCommand()},
	}
}

// auditTrail is one coordinator's audit trail. Trails are not replicated, so each must be read from its coordinator.
type auditTrail struct {
	id  string
	api *client.Client // sends requests to this coordinator
}

// auditTrails lists the trails of all coordinators, including coordinators that are not responding.
func (p *program) auditTrails(c *cli.Context) ([]auditTrail, error) {
	api, err := p.Client(c)
	if err != nil {
		return nil, err
	}
	all, err := api.Coordinators(c.Context)
	if err != nil {
		return nil, err
	}
	if len(all) == 1 { // use --addr, because the coordinator's advertised address may be unreachable
		return []auditTrail{{all[0].ID, api}}, nil
	}
	var trails []auditTrail
	for _, one := range all {
		trails = append(trails, auditTrail{one.ID, api.ForCoordinator(one.ID)})
	}
	return trails, nil
}

func (p *program) auditVerifyCommand() *cli.Command {
	since := &cli.StringFlag{Name: "since", Usage: "do not report missing records if they are older than this `DURATION`, such as 24h"}
	c := p.Command("verify", "", "check that no audit record was modified or removed", session.ClientFlags(since), func(c *cli.Context) error {
		after, err := sinceFlag(c)
		if err != nil {
			return err
		}
		trails, err := p.auditTrails(c)
		if err != nil {
			return err
		}
		checks := make([]wire.AuditCheck, len(trails))
		for k, t := range trails {
			if checks[k], err = t.api.AuditCheck(c.Context); err != nil {
				checks[k] = wire.AuditCheck{Coordinator: t.id, Faults: []wire.AuditFault{{Text: "the trail cannot be checked: " + err.Error()}}}
			}
		}
		removed, err := p.checkRemovedTrails(c)
		if err != nil {
			return err
		}
		checks = slices.Concat(checks, removed)
		for k := range checks {
			checks[k].Faults = slices.DeleteFunc(checks[k].Faults, func(f wire.AuditFault) bool {
				return f.Time > 0 && f.Time < after.UnixMilli()
			})
		}
		return p.printChecks(checks)
	})
	c.Description = `Each audit record contains the hash of the previous record. To detect a truncated trail, the
cluster also stores each coordinator's latest record, with a delay of about a minute. Use --since
if you archived old audit files or a coordinator lost its disk. The trail of a removed coordinator
counts as missing unless it is archived.

Exit code 1 means that an audit trail failed verification.`
	return c
}

// checkRemovedTrails checks the trails of removed coordinators.
func (p *program) checkRemovedTrails(c *cli.Context) ([]wire.AuditCheck, error) {
	api, err := p.Client(c)
	if err != nil {
		return nil, err
	}
	return api.RemovedAuditChecks(c.Context)
}

// sinceFlag returns the current time minus --since, or the zero time if the flag is not set.
func sinceFlag(c *cli.Context) (time.Time, error) {
	s := c.String("since")
	if s == "" {
		return time.Time{}, nil
	}
	d, err := duration.Parse(s)
	if err != nil || d <= 0 {
		return time.Time{}, exitcode.Usagef("--since %q is not a positive duration, such as 24h", s)
	}
	return time.Now().Add(-d), nil
}

func (p *program) printChecks(checks []wire.AuditCheck) error {
	err := session.PrintList(p.Session, checks, func(c wire.AuditCheck) string { return c.Coordinator },
		"COORDINATOR | LINES | KNOWN TO THE CLUSTER | RESULT", func(c wire.AuditCheck) []string {
			lines := "-"
			known := "-"
			result := "whole"
			if c.Last > 0 {
				lines = fmt.Sprintf("%d–%d", c.First, c.Last)
			}
			if c.Head != nil {
				known = fmt.Sprintf("up to %d", c.Head.Seq)
			}
			if c.Last == 0 && c.Head != nil {
				result = "missing, but older than --since"
			}
			if c.Archive != "" {
				result = "removed; archived in " + c.Archive
			}
			if len(c.Faults) > 0 {
				result = auditFaultText(c.Faults[0])
			}
			return []string{c.Coordinator, lines, known, result}
		})
	if err != nil {
		return err
	}
	for _, c := range checks {
		if len(c.Faults) > 0 {
			return fmt.Errorf("the audit trail of %s failed verification: %s", c.Coordinator, auditFaultText(c.Faults[0]))
		}
	}
	return nil
}

func auditFaultText(f wire.AuditFault) string {
	if f.File == "" {
		return humanize.OneLine(f.Text)
	}
	return humanize.OneLine("audit/" + f.File + ": " + f.Text)
}

func (p *program) auditExportCommand() *cli.Command {
	to := &cli.StringFlag{Name: "to", Usage: "output `FILE` (required)"}
	c := p.Command("export", "", "write the audit trails of all coordinators to a file", session.ClientFlags(to), func(c *cli.Context) error {
		path := c.String("to")
		if path == "" {
			return exitcode.Usagef("--to is required: specify the output file")
		}
		trails, err := p.auditTrails(c)
		if err != nil {
			return err
		}
		lines := 0
		err = durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) error {
			for _, t := range trails {
				n, err := t.export(c.Context, w)
				if err != nil {
					return fmt.Errorf("coordinator %s: %w", t.id, err)
				}
				lines += n
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("export audit trails: %w", err)
		}
		if p.Format == "json" {
			return p.PrintJSON(map[string]any{"file": path, "coordinators": len(trails), "lines": lines})
		}
		if !p.Quiet {
			p.Printf("%s of %s in %s\n", humanize.Plural(lines, "line"), humanize.Plural(len(trails), "coordinator"), path)
		}
		return nil
	})
	c.Description = "The file has one JSON object per line. The records are grouped by coordinator."
	return c
}

// export writes all current lines of the trail to w, and returns the number of lines.
func (t auditTrail) export(ctx context.Context, w io.Writer) (lines int, err error) {
	for q := (client.AuditQuery{}); ; {
		page, err := t.api.Audit(ctx, q)
		if err != nil {
			return lines, err
		}
		for _, text := range page.Lines {
			if _, err := w.Write(append(slices.Clip(text), '\n')); err != nil {
				return lines, err
			}
			lines++
		}
		q.From = page.Next
		if page.End {
			return lines, nil
		}
	}
}
