package gateway

import (
	"context"
	"net/http"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/api/service"
)

// Declare returns what a coordinator runs.
func (g *Gateway) Declare() service.Service {
	return service.Service{Routes: g.Parts(), Metrics: g.Metrics(), Run: []func(context.Context){g.Attempts.Run, g.Run}}
}

// Parts returns the gateway's routes and their handlers. The API answers the errors that they
// return. Routes with Leader are served by the leader only.
func (g *Gateway) Parts() []routes.Part {
	return []routes.Part{
		{Pattern: "/invocations", Serve: g.Score()},
		{Pattern: "/ping", Serve: g.health},
		{Pattern: "/health", Serve: g.health},
		{Pattern: "/version", Serve: g.health},
		{Pattern: "GET /v1/gateway/status", Serve: g.status},
		{Pattern: "POST /v1/gateway/stats", Leader: true, Serve: g.takeReport},
		{Pattern: "POST /v1/students/{student}/attempts", Leader: true, Serve: g.instrument("/v1/students/attempts", g.recordAttempts)},
		{Pattern: "PUT /v1/students/{student}/attempts/{id}", Leader: true, Serve: g.instrument("/v1/students/attempts", g.correctAttempt)},
		{Pattern: "GET /v1/students", Leader: true, Serve: g.instrument("/v1/students", g.listStudents)},
		{Pattern: "GET /v1/students/{student}", Leader: true, Serve: g.instrument("/v1/students/view", g.viewStudent)},
		{Pattern: "POST /v1/students/{student}/next", Leader: true, Serve: g.instrument("/v1/students/next", g.chooseNext)},
		{Pattern: "POST /v1/students/standing", Leader: true, Serve: g.instrument("/v1/students/standing", g.showStandings)},
		{Pattern: "POST /v1/attempts/seal", Leader: true, Serve: g.sealAttempts},
		{Pattern: "GET /v1/attempts", Leader: true, Serve: g.logStatus},
	}
}

// Score returns the handler of /invocations.
func (g *Gateway) Score() func(http.ResponseWriter, *http.Request) error {
	return g.instrument("/invocations", g.score)
}
