package service

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Invalid returns an API error for an invalid request.
func Invalid(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

// Conflict returns an API error for a request that conflicts with the current state.
func Conflict(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeConflict, Message: fmt.Sprintf(format, args...)}
}

// APIError converts an error to an API error. A wire.Error is returned unchanged, consensus errors and cancellations get
// CodeNoLeader, and a missing blob gets CodeNotFound. All other errors get CodeInternal.
func APIError(err error) *wire.Error {
	var reply *wire.Error
	switch {
	case errors.As(err, &reply):
		return reply
	case errors.Is(err, consensus.ErrNotLeader), errors.Is(err, consensus.ErrUnknown), errors.Is(err, consensus.ErrBusy),
		errors.Is(err, consensus.ErrStalled), errors.Is(err, context.Canceled):
		return &wire.Error{Code: wire.CodeNoLeader, Message: err.Error()}
	case errors.Is(err, lake.ErrNotFound):
		return &wire.Error{Code: wire.CodeNotFound, Message: err.Error()}
	default:
		return &wire.Error{Code: wire.CodeInternal, Message: err.Error()}
	}
}
