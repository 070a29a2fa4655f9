package node

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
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
		if u := wire.UpgradeOf(s.Level, all); s.Index > 0 && u.Pending() && !featurelevel.IsOutdated(s.Level) {
			p.Inform("upgrade %s (cohort operator upgrade finish)", report.UpgradeText(u))
		}
		p.explainCoordinators(all)
		if s.Leader == "" || featurelevel.IsOutdated(s.Level) {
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
