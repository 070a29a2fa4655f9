package node

import (
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/dataplane/support/panics"
	"cohort/worker"
)

// serveMetrics serves a worker's metrics, profiles and probes until the server is closed. With TLS, metrics and profiles
// require a token.
func serveMetrics(l net.Listener, node *worker.Node, c Worker) *http.Server {
	mux := http.NewServeMux()
	log := c.Logger
	handler := machine.Handler(machine.Registry(c.DataDir, node.Metrics(), node.GPUMetrics()), log)
	var profiles http.Handler = http.HandlerFunc(serveProfile)
	if p := c.protection; p.credentials != nil {
		l = pki.Listen(l, p.credentials.PublicServer(nil), p.plain)
		guard := &scrapeGuard{coordinators: c.known, credentials: p.credentials}
		handler = guard.wrap(handler)
		profiles = guard.requireAdmin(profiles)
	}
	mux.Handle("GET /metrics", handler)
	mux.Handle("GET /v1/debug/pprof/{profile}", profiles)
	mux.Handle("GET /live", probeHandler(node.Live))
	mux.Handle("GET /ready", readinessHandler(node))
	s := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, ErrorLog: panics.ServerLog(log)}
	go func() { // exits when the server is closed
		if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the metrics server stopped", "error", err)
		}
	}()
	return s
}

// readinessHandler serves a worker's readiness probe. With the query gpu=required, the worker must also have a GPU.
func readinessHandler(node *worker.Node) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		check := node.CheckReady
		if r.URL.Query().Get("gpu") == "required" {
			check = func() error { return errors.Join(node.CheckHasGPU(), node.CheckReady()) }
		}
		probeHandler(check).ServeHTTP(w, r)
	})
}

// probeHandler responds with status 200, or with 503 and the reason if check fails.
func probeHandler(check func() error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if err := check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n") // fails only if the client has disconnected
	})
}
