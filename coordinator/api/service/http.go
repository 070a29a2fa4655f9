package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// WriteJSON answers a request.
func WriteJSON(w http.ResponseWriter, v any) error {
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(v)
}

// ReadJSON decodes the body of a request; no body gives the zero value.
func ReadJSON[T any](r *http.Request) (T, error) {
	var v T
	text, err := io.ReadAll(r.Body) // the API bounds it
	if reply, ok := errors.AsType[*wire.Error](err); ok {
		return v, reply
	}
	if err != nil {
		return v, Invalid("read request: %v", err)
	}
	if len(text) == 0 {
		return v, nil
	}
	if err := json.Unmarshal(text, &v); err != nil {
		return v, Invalid("decode request: %v", err)
	}
	return v, nil
}

// Invalid returns the answer to a wrong request.
func Invalid(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

// Conflict returns the answer to a request that can't be served as things are.
func Conflict(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeConflict, Message: fmt.Sprintf(format, args...)}
}

// Fault returns the API's answer to an error. Its code is CodeInternal unless the request is
// wrong or the leader was lost.
func Fault(err error) *wire.Error {
	var reply *wire.Error
	switch {
	case errors.As(err, &reply):
		return reply
	case errors.Is(err, consensus.ErrNotLeader), errors.Is(err, consensus.ErrUnknown), errors.Is(err, consensus.ErrBusy), errors.Is(err, context.Canceled):
		return &wire.Error{Code: wire.CodeNoLeader, Message: err.Error()}
	case errors.Is(err, lake.ErrNotFound):
		return &wire.Error{Code: wire.CodeNotFound, Message: err.Error()}
	default:
		return &wire.Error{Code: wire.CodeInternal, Message: err.Error()}
	}
}
