package node

import (
	"cmp"
	"context"
	"time"

	"cohort/coordinator/client"
	"cohort/dataplane/support/sleep"
)

// readyPause is between questions whether a coordinator is ready.
const readyPause = 100 * time.Millisecond

// Ready waits until the cluster takes writes, and this coordinator has caught up. It returns the reason if ctx ends
// first.
func (n *CoordinatorNode) Ready(ctx context.Context) (reason error) {
	for {
		err := n.askItself(ctx, (*client.Client).CheckWrites)
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, readyPause) {
			return cmp.Or(reason, err)
		}
		reason = err
	}
}

// Live returns an error unless the coordinator answers a request that needs no other one.
func (n *CoordinatorNode) Live(ctx context.Context) error {
	return n.askItself(ctx, (*client.Client).CheckLife)
}

// askItself sends a request to this coordinator's own API, in the way in which other nodes do.
func (n *CoordinatorNode) askItself(ctx context.Context, ask func(*client.Client, context.Context) error) error {
	node := n.now()
	api := client.New([]string{node.http}, client.Options{Actor: "coordinator " + n.config.ID, HTTP: node.protection.nodeClient()})
	defer api.Close()
	return ask(api, ctx)
}

// Live returns an error if the worker no longer looks for its coordinators.
func (n *WorkerNode) Live(context.Context) error { return n.node.Live() }
