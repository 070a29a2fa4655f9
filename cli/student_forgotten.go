package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) studentForgottenCommand() *cli.Command {
	c := p.command("forgotten", "", "list erasure requests and their progress", clientFlags(), p.listErasures)
	c.Description = `Also lists the jobs, disks and model versions that block an erasure. The records do not reveal the
students' identities.`
	return c
}

func (p *program) listErasures(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	r, err := api.Forgotten(c.Context)
	if err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(r)
	}
	if err := p.printErasureRecords(r); err != nil || p.quiet {
		return err
	}
	if text := remainsText(r); text != "" {
		p.printf("%s\n", text)
	}
	for _, m := range r.Models {
		p.printf("waiting for model %s: %s\n", m.Model, oneLine(m.Reason))
	}
	return nil
}

// printErasureRecords prints a row for each erasure. A student does not count as erased while a model blocks the erasure.
func (p *program) printErasureRecords(r wire.ForgottenReply) error {
	blockers := map[string][]string{} // by record ID
	for _, m := range r.Models {
		for _, id := range m.Records {
			blockers[id] = append(blockers[id], fmt.Sprintf("%s@%d", m.Model, m.Version))
		}
	}
	now := time.Now()
	return printList(p, r.Students, func(s *wire.ForgottenStudent) string { return s.ID }, "RECORD | ASKED | ERASED", func(s *wire.ForgottenStudent) []string {
		erased := "not yet"
		if versions := blockers[s.ID]; len(versions) > 0 {
			if s.Erased != 0 && s.Deadline != 0 {
				erased = "data " + timeAgo(s.Erased, now) + ", models due " + formatDeadline(s.Deadline)
			}
			erased += ": waiting for " + strings.Join(versions, ", ")
		} else if s.Erased != 0 {
			erased = timeAgo(s.Erased, now)
		}
		return []string{s.ID, timeAgo(s.Requested, now), erased}
	})
}
