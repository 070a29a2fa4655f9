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
