package routes

import (
	"net/http"
	"sync"

	"cohort/coordinator/api/webui"
	"cohort/coordinator/wire"
)

// servePage serves the page that people open in a browser. Its files hold no data of the cluster, so they
// need no token.
func (a *api) servePage() {
	load := sync.OnceValues(webui.New) // compressing the files would delay the start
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
	a.handle("GET /{$}", serve)
	a.handle("GET /assets/{file}", serve)
}

// sameOrigin tells requests of the coordinator's own page from those of other sites.
var sameOrigin = http.NewCrossOriginProtection() //nolint:gochecknoglobals // only read

// checkOrigin refuses writes that a browser sends for the page of another site. Where connections are plain
// nothing else does: whoever reaches the coordinator may do everything. Programs are no browsers. Applications
// hand on requests of their own pages, headers included, to the routes that are for them; and no other site
// has a token.
func checkOrigin(pattern string, r *http.Request) error {
	if routes[pattern].callers&app != 0 || r.Header.Get("Authorization") != "" || sameOrigin.Check(r) == nil {
		return nil
	}
	return &wire.Error{Code: wire.CodeDenied, Message: "cross-site browser requests are not allowed: use the coordinator's own web UI"}
}
