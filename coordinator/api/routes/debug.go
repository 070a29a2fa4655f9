package routes

import (
	"net/http"

	"cohort/coordinator/ops/debug"
	"cohort/coordinator/service/route"
)

func (a *api) debugRoutes() []route.Route {
	return []route.Route{
		route.Anywhere("GET /v1/debug/pprof/{profile}", route.Admin, route.Raw(nil, route.Octets, debug.ServeProfile),
			"Get a pprof profile of this coordinator: profile (CPU), heap, allocs, goroutine or threadcreate", profileParameters()...),
		route.Anywhere("GET /v1/debug/config", route.Admin, route.Raw(nil, route.AnyJSON, a.getSettings),
			"Get this coordinator's configuration, without secrets").With(route.Relayed),
		route.Anywhere("GET /v1/debug/logs", route.Admin, route.Raw(nil, route.Text, a.getRecentLogs),
			"Get this coordinator's recent log records as JSON lines, with free text redacted").With(route.Relayed),
		route.Anywhere("GET /v1/debug/metrics", route.Admin, route.Raw(nil, route.Text, a.getMetrics),
			"Get this coordinator's metrics; equivalent to /metrics").With(route.Relayed),
		route.Anywhere("GET /v1/coordinators/{id}/debug/pprof/{profile}", route.Admin, route.Raw(nil, route.Octets, a.relayProfile),
			"Relay a request for a pprof profile to the specified coordinator", profileParameters()...),
	}
}

func profileParameters() []route.Parameter {
	return []route.Parameter{
		route.Param("seconds", 0, "Duration of a CPU profile, from 1 to 300. Default: 30."),
		route.Param("debug", 0, "If 1 or 2, return text instead of the pprof format. A CPU profile ignores it."),
	}
}

func (a *api) relayProfile(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("profile")
	if err := debug.CheckProfile(name); err != nil { // the name becomes a part of the relayed path
		return err
	}
	return a.relay(w, r, r.PathValue("id"), "/v1/debug/pprof/"+name)
}

func (a *api) getRecentLogs(w http.ResponseWriter, _ *http.Request) error {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if a.RecentLogs != nil {
		_, _ = a.RecentLogs.WriteTo(w) // fails only if the client has disconnected
	}
	return nil
}

func (a *api) getSettings(w http.ResponseWriter, _ *http.Request) error {
	return route.WriteJSON(w, 0, a.Local.Settings())
}

func (a *api) getMetrics(w http.ResponseWriter, r *http.Request) error {
	if a.Metrics == nil {
		return notFound("metrics of coordinator", a.ID)
	}
	a.Metrics.ServeHTTP(w, r)
	return nil
}
