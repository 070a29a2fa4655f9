package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"strconv"

	"cohort/coordinator/service"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

// hopByHop returns the headers that belong to one connection and are not forwarded (RFC 9110,
// 7.6.1).
func hopByHop() []string {
	return []string{"Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Te", "Trailer", "Transfer-Encoding", "Upgrade", "Proxy-Connection"}
}

// headerVersion is the response header that names the version that handled the request.
const headerVersion = "Cohort-Version"

// score handles /invocations.
func (g *Gateway) score(w http.ResponseWriter, r *http.Request) error {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		writeError(w, http.StatusMethodNotAllowed, "BAD_REQUEST", "/invocations takes POST")
		return nil
	}
	return g.proxy(w, r)
}

// proxy forwards a request to a replica and relays the response to the client. It writes errors itself, in the format
// that replicas use, and always returns nil.
func (g *Gateway) proxy(w http.ResponseWriter, r *http.Request) error {
	body, ok := readScoringBody(w, r)
	if !ok {
		return nil
	}
	students, err := scoring.Inspect(r.Header.Get("Content-Type"), body)
	if err != nil {
		g.writeScoringError(w, invalidRequest("%v", err))
		return nil
	}
	service.NoteStudents(r.Context(), students...)

	response, err := g.forward(w, r, body)
	if err != nil {
		g.writeScoringError(w, err)
		return nil
	}
	w.WriteHeader(response.status)
	_, _ = w.Write(response.body) // fails only if the client has disconnected
	return nil
}

// readScoringBody returns the body of a request. If ok is false, it has written an error to the client.
func readScoringBody(w http.ResponseWriter, r *http.Request) (body []byte, ok bool) {
	body, err := scoring.ReadBody(w, r)
	if err != nil {
		message := "the body cannot be read, or is longer than " + strconv.Itoa(scoring.MaxBody) + " bytes"
		writeError(w, http.StatusRequestEntityTooLarge, "BAD_REQUEST", message)
	}
	return body, err == nil
}

// forward sends a request with the given body to a replica. It returns the response, whose headers it has copied to w.
func (g *Gateway) forward(w http.ResponseWriter, r *http.Request, body []byte) (*replicaResponse, error) {
	ctx, cancel, timeout := withTimeouts(r.Context(), len(body))
	defer cancel()
	request := replicaRequest{
		method:  r.Method,
		uri:     r.URL.RequestURI(),
		header:  forwardedHeader(r.Header),
		body:    body,
		timeout: timeout,
	}
	search, err := g.newProxySearch(r, request)
	if err != nil {
		return nil, err
	}
	response, responder, err := search.run(ctx)
	if err != nil {
		return nil, err
	}

	maps.Copy(w.Header(), forwardedHeader(response.header))
	setVersionHeaders(w, search.name, responder.version)
	g.markDegraded(w)
	return response, nil
}

// newProxySearch returns the search that sends request to a replica of the model and version that r names.
func (g *Gateway) newProxySearch(r *http.Request, request replicaRequest) (*replicaSearch, error) {
	version := g.askedVersion(r)
	m, err := g.find(g.resolveModel(r))
	if err != nil {
		return nil, err
	}
	if version != 0 {
		if err := m.checkServes(version); err != nil {
			return nil, err
		}
	}

	requestNumber := g.requestCount.Add(1)
	order := func(m *model) []*replica {
		if version != 0 {
			m = m.ofVersion(version)
		}
		return m.byLoad(requestNumber)
	}
	search := &replicaSearch{
		g:          g,
		name:       m.name,
		batch:      len(request.body) > batchSize,
		retryLimit: retryTime,
		hedgeDelay: hedgeDelay,
		candidates: func() []*replica { return g.candidates(m.name, order) },
		prepare: func(_ context.Context, target *replica) (sendRequest, error) {
			send := func(ctx context.Context) (*replicaResponse, error) { return g.send(ctx, target, request) }
			return send, nil
		},
		repeat: func(_ context.Context, target *replica) (sendRequest, error) {
			repetition := request
			repetition.header = request.header.Clone()
			repetition.header.Set(scoring.HeaderQueueTime, "1")
			send := func(ctx context.Context) (*replicaResponse, error) { return g.send(ctx, target, repetition) }
			return send, nil
		},
	}
	// A scoring request waits long enough for a new replica to start. A health check keeps the shorter limit.
	if r.Method == http.MethodPost {
		search.retryLimit = holdTime
	}
	return search, nil
}

// modelOf returns the model name from a request's header or query, or "" if there is none.
func modelOf(r *http.Request) string {
	if name := r.Header.Get(wire.HeaderModel); name != "" {
		return name
	}
	if r.URL.RawQuery == "" {
		return ""
	}
	return r.URL.Query().Get("model")
}

// candidates returns a model's replicas from the current routing table, in the given order.
func (g *Gateway) candidates(name string, order func(*model) []*replica) []*replica {
	m, err := g.find(name)
	if err != nil {
		return nil
	}
	return order(m)
}

// forwardedHeader returns a copy of a header without the hop-by-hop fields.
func forwardedHeader(h http.Header) http.Header {
	out := h.Clone()
	for _, name := range hopByHop() {
		out.Del(name)
	}
	return out
}

// markDegraded sets a response header if the gateway is degraded.
func (g *Gateway) markDegraded(w http.ResponseWriter) {
	if g.degraded() {
		w.Header().Set(wire.HeaderDegraded, "true")
	}
}

// writeScoringError writes an error with the status and error code of the MLflow scoring protocol.
func (g *Gateway) writeScoringError(w http.ResponseWriter, err error) {
	g.markDegraded(w)
	apiErr, isAPIError := errors.AsType[*wire.Error](err)
	switch {
	case isAPIError && apiErr.Code == wire.CodeNotFound:
		writeError(w, http.StatusNotFound, "RESOURCE_DOES_NOT_EXIST", apiErr.Message)
	case isAPIError && apiErr.Code == wire.CodeConflict:
		writeError(w, http.StatusConflict, "INVALID_STATE", apiErr.Message)
	case isAPIError:
		writeError(w, http.StatusBadRequest, "BAD_REQUEST", err.Error())
	case errors.Is(err, errBatchTimeout):
		writeError(w, http.StatusGatewayTimeout, "DEADLINE_EXCEEDED", err.Error())
	case errors.Is(err, context.DeadlineExceeded):
		writeError(w, http.StatusGatewayTimeout, "DEADLINE_EXCEEDED", "no replica responded in time")
	default:
		w.Header().Set("Retry-After", "1")
		writeError(w, http.StatusServiceUnavailable, "TEMPORARILY_UNAVAILABLE", err.Error())
	}
}

// writeError writes an error response in the format that replicas use.
func writeError(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"error_code": code, "message": message}) // fails only if the client has disconnected
}

// health forwards a health check to a replica. It responds with 404 if the model has no replica, and with 503 if this
// node has not caught up yet. If the request names no model, any model will do, so that stopping the default model does not
// make a load balancer drop the other models.
func (g *Gateway) health(w http.ResponseWriter, r *http.Request) error {
	if modelOf(r) == "" {
		r = r.Clone(r.Context())
		r.Header.Set(wire.HeaderModel, g.currentTable().anyServing())
	}
	m, err := g.find(g.resolveModel(r))
	switch {
	case err == nil && m.hasReplica():
		return g.proxy(w, r)
	case errors.Is(err, errStarting):
		g.writeScoringError(w, err)
		return nil
	}
	g.markDegraded(w)
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(http.StatusNotFound)
	_, _ = io.WriteString(w, "\n") // fails only if the client has disconnected
	return nil
}
