package cli

import "github.com/urfave/cli/v2"

func (p *program) leaderCommand() *cli.Command {
	return &cli.Command{
		Name: "leader", Usage: "manage Raft leadership", HideHelp: true,
		Subcommands: []*cli.Command{p.leaderTransferCommand()},
	}
}

func (p *program) leaderTransferCommand() *cli.Command {
	c := p.command("transfer", "[COORDINATOR]", "transfer Raft leadership to another coordinator without an election timeout", clientFlags(), p.transferLeadership)
	c.Description = `If COORDINATOR is omitted, any fully caught-up coordinator takes over. A leader that shuts down
gracefully (SIGTERM) transfers leadership automatically.`
	return c
}

func (p *program) transferLeadership(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	leader, err := api.TransferLeadership(c.Context, c.Args().First())
	if err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(map[string]string{"leader": leader})
	}
	if !p.quiet {
		p.printf("%s leads\n", leader)
	}
	return nil
}
