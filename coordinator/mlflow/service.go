// Package mlflow answers MLflow's clients: cohort's trainings are its runs, and cohort's models its registry. See DESIGN.md.
package mlflow

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"

	"cohort/coordinator/access"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lru"
)

// Config is what the service uses of its coordinator.
type Config struct {
	service.Core
	// VerifyLeader confirms with a majority that this coordinator leads.
	VerifyLeader func(ctx context.Context) error
	// Score answers a request to /invocations.
	Score func(w http.ResponseWriter, r *http.Request) error
}

type server struct {
	Config
	ended     *lru.Cache[runKey, *runData] // of jobs that have ended
	exporting chan struct{}                // full while a model is exported, which takes several times its size in memory
}

// New returns the service.
func New(c Config) service.Service {
	s := &server{Config: c, exporting: make(chan struct{}, 1), ended: lru.New(cacheBytes, func(_ runKey, d *runData) int64 { return d.size() })}
	mux := http.NewServeMux()
	calls := s.calls()
	maps.Copy(calls, s.registryCalls())
	for pattern, serve := range calls {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := serve(w, r); err != nil {
				writeError(w, s.faultOf(r, err))
			}
		})
	}
	return service.Service{Routes: []service.Route{
		{Pattern: "/api/", Leader: true, WriteError: writeError, Serve: func(w http.ResponseWriter, r *http.Request) error {
			if r.Method != http.MethodGet { // the API does that for a GET, but this protocol also reads by POST
				if err := s.VerifyLeader(r.Context()); err != nil {
					return err
				}
			}
			mux.ServeHTTP(w, r)
			return nil
		}},
		{Pattern: "GET /api/2.0/mlflow-artifacts/artifacts/{folder}/{path...}", Leader: true, WriteError: writeError, Serve: s.downloadArtifact},
		{Pattern: "POST /endpoints/{model}/invocations", WriteError: writeError, Serve: func(w http.ResponseWriter, r *http.Request) error {
			scored := r.Clone(r.Context())
			scored.URL = &url.URL{Path: "/invocations", RawQuery: url.Values{"model": {r.PathValue("model")}}.Encode()}
			return s.Score(w, scored)
		}},
	}}
}

type handler func(w http.ResponseWriter, r *http.Request) error

// calls returns the calls of the API by their patterns.
func (s *server) calls() map[string]handler {
	const api = " /api/2.0/mlflow/"
	return map[string]handler{
		"GET" + api + "experiments/get":         s.call(getExperiment),
		"GET" + api + "experiments/get-by-name": s.call(getExperimentByName),
		"GET" + api + "experiments/search":      s.call(searchExperiments),
		"POST" + api + "experiments/search":     s.call(searchExperiments),
		"GET" + api + "runs/get":                s.call(s.getRun),
		"POST" + api + "runs/search":            s.call(s.searchRuns),
		"GET" + api + "metrics/get-history":     s.call(s.getMetricHistory),
		// There are none. The client looks among them when it lists the files of a run.
		"POST" + api + "logged-models/search": s.call(func(*request) (any, error) { return struct{}{}, nil }),

		"GET /api/2.0/mlflow-artifacts/artifacts": s.call(listArtifacts),

		"GET /api/2.0/endpoints/{$}":     s.call(listEndpoints),
		"GET /api/2.0/endpoints/{model}": s.call(getEndpoint),

		"/": refuseCall,
	}
}

// call returns a handler that decodes a request for f, and answers what that returns.
func (s *server) call(f func(*request) (any, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		q, err := readRequest(r, s.State.Read())
		if err != nil {
			return err
		}
		reply, err := f(q)
		if err != nil {
			return err
		}
		return service.WriteJSON(w, reply)
	}
}

// commit commits a command for the sender of a request, whose view is then that after it.
func (s *server) commit(q *request, n wire.Number, body any) error {
	_, err := s.CommitAs(q.http.Context(), access.Of(q.http.Context()).Name, n, body)
	q.view = s.State.Read()
	return err
}

func forOperators(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if id := access.Of(r.Context()); id.Role != wire.AccessOperator && id.Role != wire.AccessAdmin {
			return &wire.Error{Code: wire.CodeDenied, Message: id.Name + " may not do this: it takes the role admin or operator"}
		}
		return h(w, r)
	}
}

func refuseCall(http.ResponseWriter, *http.Request) error {
	return &wire.Error{
		Code: wire.CodeMethod,
		Message: "cohort lets MLflow's client read its trainings, and read, move, load and ask its models, but stores no runs, " +
			`models, traces, prompts, scorers or gateways of clients: see "cohort docs mlflow"`,
	}
}

// faultOf returns the answer to an error, and logs one that is not the request's fault.
func (s *server) faultOf(r *http.Request, err error) *wire.Error {
	fault := service.Fault(err)
	if fault.Code == wire.CodeInternal {
		s.Log.Warn("request failed", "page", r.Pattern, "error", err)
	}
	return fault
}

// writeError answers as MLflow's server does. The client repeats a request after the statuses 429, 500 and 503.
func writeError(w http.ResponseWriter, e *wire.Error) {
	code, status := "INTERNAL_ERROR", e.Code.Status()
	switch e.Code {
	case wire.CodeInvalid:
		code = "INVALID_PARAMETER_VALUE"
	case wire.CodeNotFound:
		code = "RESOURCE_DOES_NOT_EXIST"
	case wire.CodeMethod:
		code, status = "ENDPOINT_NOT_FOUND", http.StatusNotFound
	case wire.CodeGate, wire.CodeConflict:
		code, status = "INVALID_STATE", http.StatusBadRequest
	case codeExists:
		code, status = "RESOURCE_ALREADY_EXISTS", http.StatusBadRequest
	case wire.CodeDenied:
		code = "PERMISSION_DENIED"
	case wire.CodeUnauthenticated:
		code = "UNAUTHENTICATED"
	case wire.CodeTooMany:
		code = "REQUEST_LIMIT_EXCEEDED"
	case wire.CodeNoLeader:
		code = "TEMPORARILY_UNAVAILABLE"
	case wire.OK, wire.CodeInternal:
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"error_code": code, "message": e.Message}) // it fails only if the client has gone
}
