package node

import (
	"errors"
	"net"
	"net/http"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/dataplane/support/panics"
	"cohort/worker"
)

// serveMetrics answers scrapes of a worker until the server is closed. With TLS it asks who scrapes.
func serveMetrics(l net.Listener, node *worker.Node, c Worker) *http.Server {
	mux, log := http.NewServeMux(), c.Logger
	handler := machine.Handler(machine.Registry(c.DataDir, node.Metrics()), log)
	if p := c.protection; p.credentials != nil {
		l = pki.Listen(l, p.credentials.PublicServer(nil), p.plain)
		handler = (&scrapeGuard{coordinators: c.Coordinators, credentials: p.credentials}).wrap(handler)
	}
	mux.Handle("GET /metrics", handler)
	s := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, ErrorLog: panics.ServerLog(log)}
	go func() { // ends with Close
		if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the metrics server stopped", "error", err)
		}
	}()
	return s
}
