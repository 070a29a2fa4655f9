package operator

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

func (p *program) operatorInitCommand() *cli.Command {
	c := p.Command("init", "", "confirm a newly bootstrapped single-coordinator cluster", session.ClientFlags(), p.initCluster)
	c.Description = `A coordinator bootstraps a new cluster if its data directory is empty and its configuration file
has no join addresses. The new cluster is provisional until a second coordinator joins or you
run this command. Until then, the coordinator rejoins its original cluster if that cluster still
lists the coordinator as a member. This happens after a coordinator loses its disk. A confirmed
cluster is permanent.`
	return c
}

func (p *program) initCluster(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	r, err := api.InitCluster(c.Context)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if p.Quiet {
		return nil
	}
	if r.Provisional {
		p.Printf("the cluster is confirmed\n")
	} else {
		p.Printf("the cluster was already confirmed\n")
	}
	return nil
}
