package operator

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

func (p *program) leaderCommand() *cli.Command {
	return &cli.Command{
		Name: "leader", Usage: "manage Raft leadership", HideHelp: true,
		Subcommands: []*cli.Command{p.leaderTransferCommand()},
	}
}

func (p *program) leaderTransferCommand() *cli.Command {
	c := p.Command("transfer", "[COORDINATOR]", "transfer Raft leadership to another coordinator without an election timeout",
		session.ClientFlags(), p.transferLeadership)
	c.Description = `If COORDINATOR is omitted, any fully caught-up coordinator takes over. A leader that shuts down
gracefully (SIGTERM) transfers leadership automatically.`
	return c
}

func (p *program) transferLeadership(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	leader, err := api.TransferLeadership(c.Context, c.Args().First())
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]string{"leader": leader})
	}
	if !p.Quiet {
		p.Printf("%s leads\n", leader)
	}
	return nil
}
