package routes

import "cohort/coordinator/api/service"

// Part is a part of the API that another package serves.
type Part = service.Route

// HasRow reports whether routes says who may use a pattern. Nobody may use one that has no row.
func HasRow(pattern string) bool { return routes[pattern].callers != 0 }

func (a *api) serveParts() {
	for _, p := range a.Parts {
		if p.Leader {
			a.handleOnLeader(p.Pattern, p.Serve)
		} else {
			a.handle(p.Pattern, p.Serve)
		}
	}
}
