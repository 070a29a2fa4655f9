// Package routes is the coordinator's HTTP API: the router, and the routes that belong to no service. Each file declares
// the routes of one resource beside their handlers.
package routes

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/datasets"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

type api struct {
	Deps
	mux        *http.ServeMux
	routes     map[string]route.Route // by pattern
	allowances allowances
	inFlight   inFlightCounter
	jobViews   *jobview.Builder
	counter    *datasets.Counter

	hasServed atomic.Bool // whether /serving has succeeded since the start
	// admitting is held while a new model without a course is checked and proposed; see admitModel.
	admitting sync.Mutex
}

func notFound(what, id string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no %s %q", what, id)}
}

func versionNotFound(model, version string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("model %s has no version %q", model, version)}
}

// API is the handler of a coordinator's HTTP API.
type API struct {
	http.Handler
	Routes []route.Route // all routes, sorted by pattern
}

// New returns the API.
func New(d Deps) API {
	a := newAPI(d)
	all := slices.SortedFunc(maps.Values(a.routes), func(x, y route.Route) int { return strings.Compare(x.Pattern, y.Pattern) })
	return API{Handler: a.withCORS(a.withFeatureLevel(a.mux)), Routes: all}
}

func newAPI(d Deps) *api {
	a := &api{Deps: d.withDefaults(), mux: http.NewServeMux(), routes: map[string]route.Route{}, counter: datasets.NewCounter(d.Blobs)}
	a.jobViews = &jobview.Builder{
		Progress: a.Progress, Now: a.Now, HeldBack: a.HeldBack, DescribeUnreachable: a.describeUnreachable,
		LacksHistories: func(v *state.View, j *wire.Job) bool { return v.LacksHistoriesOf(j, a.KnownMasks) },
	}
	for _, rt := range slices.Concat(
		d.Routes, a.accessRoutes(), a.alertRoutes(), a.blobRoutes(), a.coordinatorRoutes(), a.datasetRoutes(), a.exportRoutes(), a.debugRoutes(),
		a.deploymentRoutes(), a.erasureRoutes(), a.featureRoutes(), a.jobRoutes(), a.loginRoutes(), a.modelRoutes(),
		a.nodeRoutes(), a.webUIRoutes(), a.probeRoutes(), a.scheduleRoutes(), a.studyRoutes(), a.taskRoutes(),
	) {
		a.register(rt)
		if rt.Has(route.Relayed) {
			a.register(a.relayOf(rt))
		}
	}
	return a
}
