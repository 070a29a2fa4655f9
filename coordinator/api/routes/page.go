package routes

import (
	"net/http"
	"sync"

	"cohort/coordinator/api/webui"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// webUIRoutes returns the routes of the web UI and of the OpenAPI description. They contain no data of the cluster, so
// they need no token.
func (a *api) webUIRoutes() []route.Route {
	load := sync.OnceValues(webui.New) // loaded on first use, because compressing the files would delay startup
	serve := func(w http.ResponseWriter, r *http.Request) error {
		page, err := load()
		if err != nil {
			return err
		}
		if !page.Has(r.URL.Path) {
			return &wire.Error{Code: wire.CodeNotFound, Message: "the web UI has no such file"}
		}
		page.ServeHTTP(w, r)
		return nil
	}
	return []route.Route{
		route.Anywhere("GET /{$}", route.Anyone, route.Raw(nil, nil, serve), ""),
		route.Anywhere("GET /assets/{file}", route.Anyone, route.Raw(nil, nil, serve), ""),
		route.Anywhere("GET /v1/openapi.json", route.Anyone, route.Raw(nil, route.AnyJSON, serveOpenAPI), "Get this OpenAPI description"),
		route.Anywhere("/", route.Anyone, route.Raw(nil, nil, a.rejectUnknownRoute), ""),
	}
}

// sameOrigin distinguishes requests of the coordinator's web UI from those of other sites.
var sameOrigin = http.NewCrossOriginProtection() //nolint:gochecknoglobals // never modified

// checkOrigin rejects cross-site writes from browsers (CSRF). Without TLS it is the only protection, because anyone who
// can reach the coordinator has full access.
//
// Clients other than browsers are unaffected. Routes for the app role are exempt, because an application's backend may
// proxy browser requests with their Origin header. Requests with a token are exempt, because other sites have no token.
func checkOrigin(rt *route.Route, r *http.Request) error {
	if rt.Callers&route.App != 0 || r.Header.Get("Authorization") != "" || sameOrigin.Check(r) == nil {
		return nil
	}
	return &wire.Error{Code: wire.CodeDenied, Message: "cross-site browser requests are not allowed: use the coordinator's own web UI"}
}
