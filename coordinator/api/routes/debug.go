package routes

import (
	"net/http"

	"cohort/coordinator/ops/debug"
)

// serveDebug serves a coordinator's profiles, recent logs and configuration. The routes need no leader.
func (a *api) serveDebug() {
	a.handle("GET /v1/debug/pprof/{profile}", debug.ServeProfile)
	a.handle("GET /v1/coordinators/{id}/debug/pprof/{profile}", func(w http.ResponseWriter, r *http.Request) error {
		name := r.PathValue("profile")
		if err := debug.CheckProfile(name); err != nil { // the name becomes a part of the relayed path
			return err
		}
		return a.relay(w, r, r.PathValue("id"), "/v1/debug/pprof/"+name)
	})
	a.handle("GET /v1/debug/logs", func(w http.ResponseWriter, _ *http.Request) error {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if a.RecentLogs != nil {
			_, _ = a.RecentLogs.WriteTo(w) // it fails only if the client has gone
		}
		return nil
	})
	a.handle("GET /v1/debug/config", func(w http.ResponseWriter, _ *http.Request) error {
		if a.Settings == nil {
			return notFound("configuration of coordinator", a.ID)
		}
		return writeAnswer(w, 0, a.Settings())
	})
	a.handle("GET /v1/debug/metrics", func(w http.ResponseWriter, r *http.Request) error {
		if a.Metrics == nil {
			return notFound("metrics of coordinator", a.ID)
		}
		a.Metrics.ServeHTTP(w, r)
		return nil
	})
}

func profileParameters() []parameter {
	return []parameter{
		{"seconds", 0, "Duration of a CPU profile, from 1 to 300. Default: 30."},
		{"debug", 0, "If 1 or 2, return text instead of the pprof format. A CPU profile ignores it."},
	}
}
