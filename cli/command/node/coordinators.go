package node

import (
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) nodeCoordinatorsCommand() *cli.Command {
	const summary = "list coordinators with their Raft roles and health"
	c := p.Command("coordinators", "", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		all, err := api.Coordinators(c.Context)
		if err != nil {
			return err
		}
		s, err := api.Status(c.Context)
		if err != nil {
			return err
		}
		if u := wire.UpgradeOf(s.Level, all); s.Index > 0 && u.Pending() {
			p.Inform("upgrade %s (cohort operator upgrade finish)", report.UpgradeText(u))
		}
		p.explainCoordinators(all)
		if s.Leader == "" {
			if err := api.CheckWrites(c.Context); err != nil {
				p.Inform("the cluster is not accepting writes: %v", err)
			}
		}
		idOf := func(n wire.Coordinator) string { return n.ID }
		return session.PrintList(p.Session, all, idOf, "ID | ROLE | ALIVE | VERSION | CPU | RAM | ADDRESS", func(n wire.Coordinator) []string {
			cpu, ram := machineUse(n.Machine)
			return []string{n.ID, coordinatorRole(n), fmt.Sprint(n.Alive), humanize.ValueOrDash(n.Version), cpu, ram, humanize.ValueOrDash(n.HTTP)}
		})
	})
	c.Description = "A new coordinator becomes a voter as soon as it has copied the Raft log and all blobs."
	return c
}

// explainCoordinators prints to stderr the conditions that need an operator's attention.
func (p *program) explainCoordinators(all []wire.Coordinator) {
	for _, c := range all {
		if c.Fault != "" {
			p.Inform("%s is running, but %s", c.ID, c.Fault)
		}
		if c.Provisional {
			p.Inform("%s bootstrapped this cluster, which is provisional until another coordinator joins or you run \"cohort operator init\"", c.ID)
		}
		if c.SetAside > 0 {
			p.Inform("%s temporarily ran a separate cluster, and %d of its writes are missing from this cluster. They are listed in "+
				"set-aside/*/writes.json in its data directory; move that file away after you have dealt with them", c.ID, c.SetAside)
		}
	}
}

// coordinatorRole describes a coordinator's Raft role.
func coordinatorRole(n wire.Coordinator) string {
	switch {
	case n.Leader:
		return "leads"
	case n.Voter:
		return "votes"
	default:
		return "joins"
	}
}

func (p *program) nodeRemoveCommand() *cli.Command {
	const summary = "remove a coordinator from the cluster permanently"
	c := p.Command("remove", "COORDINATOR", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		id := c.Args().First()
		archive, archiveErr := api.ForCoordinator(id).ArchiveAudit(c.Context)
		if archiveErr == nil && archive.To == "" {
			archiveErr = errors.New("audit.to is not set")
		}
		if err := api.RemoveCoordinator(c.Context, id); err != nil {
			return err
		}
		if archiveErr != nil {
			p.Inform("warning: the audit trail of %s was not archived: %v. Keep audit/ from its data directory, "+
				"because no other coordinator records the requests for student data that it served", id, archiveErr)
		} else {
			p.Inform("the audit trail of %s is archived in %s", id, archive.To)
		}
		if p.Format == "json" {
			return p.PrintJSON(map[string]any{"id": id, "removed": true, "audit_archive": archive.To})
		}
		if !p.Quiet {
			p.Printf("%s: removed\n", id)
		}
		return nil
	})
	c.Description = `A failed coordinator counts toward the quorum size until you remove it. To rejoin, a removed
coordinator needs a new data_dir.

A running coordinator first archives its audit trail to audit.to. If that is not possible, the
command prints a warning and still removes the coordinator.`
	return c
}
