package gateway

import (
	"context"
	"net/http"
	"slices"

	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// Declare returns the gateway's routes, metrics and background tasks.
func (g *Gateway) Declare() service.Service {
	return service.Service{Routes: g.routes(), Metrics: g.Metrics(), Run: []func(context.Context){g.Attempts.Run, g.Run}}
}

func (g *Gateway) routes() []route.Route {
	return slices.Concat(g.scoringRoutes(), g.attemptRoutes(), g.studentRoutes(), g.logRoutes())
}

// scoringRoutes returns the routes of the MLflow scoring protocol and of the gateway's statistics.
func (g *Gateway) scoringRoutes() []route.Route {
	anyModel := route.Param("model", "", "Model name, or the header Cohort-Model. Omit it for any model that is serving.")
	return []route.Route{
		route.Anywhere("/invocations", route.Operators|route.App, route.Raw(route.AnyJSON, route.AnyJSON, g.Score()),
			"Get predictions for sequences of answers (MLflow scoring protocol; JSON or CSV)",
			route.Model,
			route.Param("at", "", "Date of the next question, such as 2027-06-14. The default is immediately after each student's last answer."),
			route.Param("zone", "", "Time zone of the `at` date and of times without an offset, such as Europe/Berlin. The default is UTC."),
		).With(route.Large | route.ReadsStudents | route.Shared),
		route.Anywhere("POST "+tablePath, route.Operators|route.App,
			route.Raw(wire.TableRequest{}, wire.TableReply{}, g.instrument(tablePath, g.scoreTable)),
			"Get predictions for a table in the format of the training data, which is read like an import and is not stored",
			route.Model,
		).With(route.Large | route.ReadsStudents),
		route.Anywhere("/ping", route.Anyone, route.Raw(nil, route.Text, g.health), "Check whether a model is serving", anyModel),
		route.Anywhere("/health", route.Anyone, route.Raw(nil, route.Text, g.health), "Check whether a model is serving", anyModel),
		route.Anywhere("/version", route.Anyone, route.Raw(nil, route.Text, g.health), "Get the cohort release of the serving replica", anyModel),
		route.Anywhere("GET /v1/gateway/status", route.Readers, route.Raw(nil, wire.GatewayStatus{}, g.status),
			"Get the status of this coordinator's gateway"),
		route.OnLeader("GET /v1/deployments/{model}/history", route.Readers, route.NoBody(g.showTraffic),
			"Get a model's requests, errors, latency and traffic splits in the last hour"),
		route.OnLeader("POST /v1/gateway/stats", route.Coordinator, route.Raw(wire.GatewayReport{}, nil, g.receiveReport),
			"Report a gateway's statistics to the leader"),
	}
}

// attemptRoutes returns the routes that record a student's answers.
func (g *Gateway) attemptRoutes() []route.Route {
	oneOrMany := route.Either{wire.AttemptRequest{}, struct {
		Attempts []wire.AttemptRequest `json:"attempts"`
	}{}}
	return []route.Route{
		// Coordinators may use this route, because a coordinator that rejoins its cluster resends the attempts that it
		// accepted in the meantime.
		route.OnLeader("POST /v1/students/{student}/attempts", route.Operators|route.App|route.Coordinator,
			route.Raw(oneOrMany, wire.AttemptsReply{}, g.instrument("/v1/students/attempts", g.recordAttempts)),
			"Record a student's answers and get the prediction after the last answer. Status 202 means that the answers were recorded but no model responded",
			route.Model,
			progressParam(),
			skillParam(),
			fieldsParam(),
		).With(route.Large | route.WritesStudents | route.Shared | route.Idempotent),
		route.OnLeader("PUT /v1/students/{student}/attempts/{id}", route.Operators|route.App|route.Coordinator,
			route.Raw(wire.AttemptRequest{}, wire.AttemptsReply{}, g.instrument("/v1/students/attempts", g.correctAttempt)),
			"Correct the answer with this id, or record the answer if the id is new. Status 202 means that no model responded",
			route.Model,
			progressParam(),
			skillParam(),
			fieldsParam(),
		).With(route.WritesStudents | route.Shared | route.Idempotent),
	}
}

// studentRoutes returns the read-only routes about students.
func (g *Gateway) studentRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("GET /v1/students", route.Operators|route.Teacher|route.App,
			route.Raw(nil, wire.StudentsReply{}, g.instrument("/v1/students", g.listStudents)),
			"List students with recorded answers, ordered by masked id",
			route.Limit,
			route.Param("after", "", "Pagination: pass the `next` field of the previous response."),
		).With(route.ReadsStudents | route.Shared | route.Idempotent),
		route.OnLeader("GET /v1/students/{student}", route.Operators|route.Teacher|route.App,
			route.Raw(nil, wire.StudentView{}, g.instrument("/v1/students/view", g.viewStudent)),
			"Get a student's current mastery and answer history, newest answer first",
			route.Limit,
			route.Param("before", 0, "Pagination: pass the `older` field of the previous response."),
			route.Model,
			route.Param("at", "", "Predict for this date, such as 2027-06-14, assuming no practice until then. The default is now."),
			route.Param("zone", "", "Time zone of the `at` date, such as Europe/Berlin. The default is UTC."),
			progressParam(),
			workParam(),
			skillParam(),
			route.Param("fields", "", "Comma-separated optional fields to return: `p`, `next`, `mastery`, `history`, `reviews`. The default is all but `reviews`."),
		).With(route.ReadsStudents | route.Shared | route.Idempotent),
		route.OnLeader("POST /v1/students/{student}/next", route.Operators|route.App,
			route.Raw(wire.NextRequest{}, wire.NextReply{}, g.instrument("/v1/students/next", g.chooseNext)),
			"Recommend a student's next question from a list of candidates, with the reason",
			route.Model,
			route.Param("fields", "", "Comma-separated optional fields to return: `blocked`, `unknown`, `reason`. The default is all."),
		).With(route.ReadsStudents | route.Shared | route.Idempotent | route.ReadOnly),
		route.OnLeader("POST /v1/students/standing", route.Operators|route.Teacher|route.App,
			route.Raw(wire.StandingsRequest{}, wire.StandingsReply{}, g.instrument("/v1/students/standing", g.showStandings)),
			"Get the knowledge state of each student in a class",
			route.Model,
			route.Param("at", "", "Alternative to the `at` field of the request body."),
			route.Param("zone", "", "Alternative to the `zone` field of the request body."),
			progressParam(),
			workParam(),
			skillParam(),
			route.Param("fields", "", "Comma-separated optional fields to return: `p`, `next`, `mastery`, `reviews`. The default is all but `reviews`."),
		).With(route.ReadsStudents | route.Shared | route.Idempotent | route.ReadOnly),
	}
}

// logRoutes returns the routes of the attempt log.
func (g *Gateway) logRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("POST /v1/attempts/seal", route.Worker, route.NoBody(g.sealAttempts),
			"Seal the attempt log and list its segments", route.Param("after", 0, "Return only segments with attempts after this position in the log.")),
		route.OnLeader("GET /v1/attempts", route.Readers, route.NoBody(g.logStatus), "Get the status of the attempt log"),
	}
}

func skillParam() route.Parameter {
	return route.Param("skill", []string{}, "Return only this skill, and choose `next` among the given skills. Repeat the parameter for up to 1,000 skills. The default is all skills.")
}

func fieldsParam() route.Parameter {
	return route.Param("fields", "", "Comma-separated optional fields to return: `p`, `next`, `mastery`. The default is all.")
}

func progressParam() route.Parameter {
	return route.Param("progress", false, "Also return `progress`: whether each practised skill is done, with its status and answer counts. `skill` limits it to those skills.")
}

// Score returns the handler of /invocations.
func (g *Gateway) Score() func(http.ResponseWriter, *http.Request) error {
	return g.instrument("/invocations", g.score)
}
