package audit

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"cohort/coordinator/wire"
)

// routeOf returns the pattern of a request's route without the method.
func routeOf(r *http.Request) string {
	if _, path, ok := strings.Cut(r.Pattern, " "); ok {
		return path
	}
	return r.Pattern
}

// recorder is a ResponseWriter that calls record before the response starts. If record fails, the client receives that
// error instead of the response.
type recorder struct {
	http.ResponseWriter
	record  func(status int) error
	begun   bool
	refused bool // record failed, so the handler's output is discarded
}

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) {
	if r.begun || status < http.StatusOK { // 1xx responses precede the final response
		if !r.refused {
			r.ResponseWriter.WriteHeader(status)
		}
		return
	}
	r.begun = true
	err := r.record(status)
	if err == nil {
		r.ResponseWriter.WriteHeader(status)
		return
	}
	r.refused = true
	clear(r.Header())
	r.Header().Set("Content-Type", "application/json")
	r.ResponseWriter.WriteHeader(wire.CodeNoLeader.Status())
	_ = json.NewEncoder(r.ResponseWriter).Encode(err) // it fails only if the client has gone
}

// begin starts the response with status 200, unless it has already started.
func (r *recorder) begin() {
	if !r.begun {
		r.WriteHeader(http.StatusOK)
	}
}

// Write implements http.ResponseWriter.
func (r *recorder) Write(b []byte) (int, error) {
	r.begin()
	if r.refused {
		return len(b), nil
	}
	return r.ResponseWriter.Write(b)
}

// ReadFrom implements io.ReaderFrom, which the server uses to send files.
func (r *recorder) ReadFrom(from io.Reader) (int64, error) {
	r.begin()
	if r.refused {
		return 0, http.ErrAbortHandler
	}
	return io.Copy(r.ResponseWriter, from)
}

// FlushError is called by http.ResponseController.
func (r *recorder) FlushError() error {
	r.begin()
	return http.NewResponseController(r.ResponseWriter).Flush()
}

// Unwrap is called by http.ResponseController.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
