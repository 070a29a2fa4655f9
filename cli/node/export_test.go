package node

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
)

// MetricsAddr returns the address of the worker's /metrics endpoint, or "" if there is none.
func (n *WorkerNode) MetricsAddr() string { return n.metricsAddr }

// StartRenewing runs the renewal loop of a worker that has learned the coordinators' addresses.
func StartRenewing(ctx context.Context, c *pki.Credentials, token string, addrs []string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	p := protection{credentials: c}
	api := client.New(addrs, client.Options{HTTP: p.nodeClient(), Patience: time.Nanosecond})
	var loop sync.WaitGroup
	loop.Go(func() {
		defer api.Close()
		p.keepCertificateRenewed(ctx, api, TLS{JoinToken: token}, &knownCoordinators{members: addrs}, slog.New(slog.DiscardHandler))
	})
	return func() {
		cancel()
		loop.Wait()
	}
}
