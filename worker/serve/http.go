package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"cohort/coordinator/serving/scoring"
	"cohort/worker/model/batch"
)

// largeBody is the body size in bytes above which a request counts as large. The gateway gives large requests more
// time.
const largeBody = 64 << 10

// handler returns the handler of all paths.
func (r *Replica) handler() http.Handler {
	mux := http.NewServeMux()
	alive := func(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusOK, "\n") }
	mux.HandleFunc("GET /ping", alive)
	mux.HandleFunc("GET /health", alive)
	mux.HandleFunc("GET /version", func(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusOK, r.version) })
	mux.Handle("GET /metrics", r.metrics.handler())
	mux.Handle("POST /invocations", r.metrics.instrument("/invocations", r.handleInvocations))
	mux.Handle("POST /v1/step", r.metrics.instrument("/v1/step", r.handleStep))
	mux.HandleFunc("GET /v1/step", r.handleStream)
	return mux
}

func writeText(w http.ResponseWriter, status int, s string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, s) // if it fails, the client is gone
}

func writeJSON(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body))) // otherwise a long body is sent in chunks
	w.WriteHeader(status)
	_, _ = w.Write(body) // if it fails, the client is gone
}

// requestError is a client error, with its HTTP status and message.
type requestError struct {
	status int
	text   string
}

func (e *requestError) Error() string { return e.text }

func badRequest(format string, args ...any) error {
	return &requestError{http.StatusBadRequest, fmt.Sprintf(format, args...)}
}

// writeFailure sends an error response in the format of MLflow's scoring server.
func (r *Replica) writeFailure(w http.ResponseWriter, err error) {
	if bad, ok := errors.AsType[*requestError](err); ok && bad.status == http.StatusUnsupportedMediaType {
		writeText(w, bad.status, bad.text)
		return
	}
	if errors.Is(err, batch.ErrBusy) || errors.Is(err, batch.ErrClosed) {
		w.Header().Set("Retry-After", "1")
	}
	status, body := r.describeFailure(err)
	writeJSON(w, status, body)
}

// describeFailure returns the status and the JSON body of an error response. It logs unexpected errors.
func (r *Replica) describeFailure(err error) (status int, body []byte) {
	var bad *requestError
	switch {
	case errors.As(err, &bad):
		return bad.status, errorBody("BAD_REQUEST", bad.text)
	case errors.Is(err, context.DeadlineExceeded):
		return http.StatusGatewayTimeout, errorBody("DEADLINE_EXCEEDED", "Request processing time exceeded limit")
	case errors.Is(err, batch.ErrBusy), errors.Is(err, batch.ErrClosed):
		return http.StatusServiceUnavailable, errorBody("TEMPORARILY_UNAVAILABLE", err.Error())
	case errors.Is(err, context.Canceled):
		return http.StatusServiceUnavailable, errorBody("CANCELLED", "the request was cancelled")
	}
	r.log.Error("request failed", "error", err)
	return http.StatusInternalServerError, errorBody("INTERNAL_ERROR", err.Error())
}

func errorBody(code, message string) []byte {
	body, _ := json.Marshal(map[string]string{"error_code": code, "message": message}) // strings can always be encoded
	return append(body, '\n')
}

// contentType returns a request's media type, which is application/json or text/csv. UTF-8 is the
// only charset that is accepted.
func contentType(req *http.Request) (string, error) {
	given := req.Header.Get("Content-Type")
	if given == "application/json" {
		return given, nil
	}
	kind, params, err := mime.ParseMediaType(given)
	for key, value := range params {
		if key != "charset" || !strings.EqualFold(value, "utf-8") {
			err = errors.New("unsupported content type parameter")
		}
	}
	if err != nil || (kind != "application/json" && kind != "text/csv") {
		return "", &requestError{http.StatusUnsupportedMediaType, fmt.Sprintf(
			"This predictor only supports the content types text/csv and application/json, with no parameter but charset=utf-8. Got %q.", given)}
	}
	return kind, nil
}

// readBody reads a request's body, of at most scoring.MaxBody bytes.
func readBody(w http.ResponseWriter, req *http.Request) ([]byte, error) {
	b, err := scoring.ReadBody(w, req)
	if tooLong, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, &requestError{http.StatusRequestEntityTooLarge, fmt.Sprintf("the body is longer than %d bytes", tooLong.Limit)}
	}
	if err != nil {
		return nil, badRequest("the body cannot be read: %v", err)
	}
	return b, nil
}
