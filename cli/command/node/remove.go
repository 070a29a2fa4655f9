package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) nodeRemoveCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.BoolFlag{Name: "coordinator", Usage: "remove the coordinator with this ID, even if a worker has the same ID"},
		&cli.BoolFlag{Name: "worker", Usage: "remove the workers with these IDs, even if a coordinator has the same ID"},
	)
	c := p.Command("remove", "COORDINATOR|WORKER...", "remove a coordinator, or workers that are down", flags, p.nodeRemove)
	c.Description = `A failed coordinator counts toward the quorum size until you remove it. To rejoin, a removed
coordinator needs a new data_dir. Name a coordinator alone.

A running coordinator first archives its audit trail to audit.to. If that is not possible, the
command prints a warning and still removes the coordinator.

A removed worker no longer appears in lists, alerts and erasure certificates, so wipe its disk.
Removal ends a kept drain, and a training run stops waiting for the worker. It revokes nothing:
a worker that returns registers again.`
	return c
}

func (p *program) nodeRemove(c *cli.Context) error {
	ids := c.Args().Slice()
	if c.Bool("coordinator") && (c.Bool("worker") || len(ids) > 1) {
		return exitcode.Usagef("--coordinator takes one ID, and excludes --worker")
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	isCoordinator := c.Bool("coordinator")
	if !isCoordinator && !c.Bool("worker") {
		isCoordinator, err = lookUpRole(c.Context, api, ids)
		if err != nil {
			return err
		}
	}
	if isCoordinator {
		return p.removeCoordinator(c.Context, api, ids[0])
	}
	return p.removeWorkers(c.Context, api, ids)
}

// lookUpRole reports whether the IDs name a coordinator, and not workers.
func lookUpRole(ctx context.Context, api *client.Client, ids []string) (isCoordinator bool, err error) {
	workers, err := api.Nodes(ctx)
	if err != nil {
		return false, err
	}
	coordinators, err := api.Coordinators(ctx)
	if err != nil {
		return false, err
	}
	return decideRole(ids, coordinators, workers)
}

// decideRole is the decision of lookUpRole. It never guesses, because removing a coordinator ends that coordinator.
func decideRole(ids []string, coordinators []wire.Coordinator, workers []wire.NodeView) (isCoordinator bool, err error) {
	for _, id := range ids {
		isCoordinator = slices.ContainsFunc(coordinators, func(c wire.Coordinator) bool { return c.ID == id })
		k := slices.IndexFunc(workers, func(n wire.NodeView) bool { return n.ID == id })
		switch {
		case isCoordinator && k >= 0 && workers[k].Status == wire.NodeDown:
			return false, exitcode.Usagef("%s is both a coordinator and a worker that is down: add --coordinator or --worker", id)
		case isCoordinator && len(ids) > 1:
			return false, exitcode.Usagef("%s is a coordinator, so nothing was removed: name a coordinator alone", id)
		case !isCoordinator && k < 0:
			return false, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no coordinator %q, and no such worker", id)}
		}
	}
	return isCoordinator, nil
}

func (p *program) removeWorkers(ctx context.Context, api *client.Client, ids []string) error {
	err := api.RemoveWorkers(ctx, ids...)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]any{"workers": ids, "removed": true})
	}
	if !p.Quiet {
		for _, id := range ids {
			p.Printf("%s: removed\n", id)
		}
	}
	return nil
}

func (p *program) removeCoordinator(ctx context.Context, api *client.Client, id string) error {
	archive, archiveErr := api.ForCoordinator(id).ArchiveAudit(ctx)
	if archiveErr == nil && archive.To == "" {
		archiveErr = errors.New("audit.to is not set")
	}
	if err := api.RemoveCoordinator(ctx, id); err != nil {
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
}
