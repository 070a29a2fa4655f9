package node

import (
	"cmp"
	"context"
	"time"

	"cohort/coordinator/client"
	"cohort/dataplane/support/sleep"
)

// readyPollInterval is the interval between readiness checks.
const readyPollInterval = 100 * time.Millisecond

// Ready waits until the cluster accepts writes and this coordinator has caught up. If ctx is done first, it returns the
// reason why the coordinator is not ready.
func (n *CoordinatorNode) Ready(ctx context.Context) (reason error) {
	for {
		err := n.requestOwnAPI(ctx, (*client.Client).CheckWrites)
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, readyPollInterval) {
			return cmp.Or(reason, err)
		}
		reason = err
	}
}

// Live returns an error unless the coordinator responds to a liveness probe, which involves no other coordinator.
func (n *CoordinatorNode) Live(ctx context.Context) error {
	return n.requestOwnAPI(ctx, (*client.Client).CheckLife)
}

// requestOwnAPI sends a request to this coordinator's own API, connecting as other nodes do.
func (n *CoordinatorNode) requestOwnAPI(ctx context.Context, ask func(*client.Client, context.Context) error) error {
	node := n.current()
	api := client.New([]string{node.http}, client.Options{Actor: "coordinator " + n.config.ID, HTTP: node.protection.nodeClient()})
	defer api.Close()
	return ask(api, ctx)
}

// Live returns an error if the worker has stopped trying to contact its coordinators.
func (n *WorkerNode) Live(context.Context) error { return n.node.Live() }
