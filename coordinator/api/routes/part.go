package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
)

// Part is a part of the API that another package serves.
type Part = service.Route

// HasRow reports whether routes says who may use a pattern. Nobody may use one that has no row.
func HasRow(pattern string) bool { return routes[pattern].callers != 0 }

func (a *api) serveParts() {
	a.errorWriters = map[string]func(http.ResponseWriter, *wire.Error){}
	for _, p := range a.Parts {
		a.errorWriters[p.Pattern] = p.WriteError
		switch {
		case p.Leader && routes[p.Pattern].traits&idempotent != 0:
			a.handleAcrossLeaders(p.Pattern, p.Serve)
		case p.Leader:
			a.handleOnLeader(p.Pattern, p.Serve)
		default:
			a.handle(p.Pattern, p.Serve)
		}
	}
}
