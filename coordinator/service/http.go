package service

import (
	"context"
	"errors"
	"fmt"
	"slices"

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

// isTransient reports whether an operation failed only because the cluster could not commit at that moment, or was cancelled.
func isTransient(err error) bool {
	causes := []error{consensus.ErrNotLeader, consensus.ErrUnknown, consensus.ErrBusy, consensus.ErrStalled, context.Canceled}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// APIError converts an error to an API error. A wire.Error is returned unchanged, consensus errors and cancellations get
// CodeNoLeader, and a missing blob gets CodeNotFound. All other errors get CodeInternal.
func APIError(err error) *wire.Error {
	var reply *wire.Error
	switch {
	case errors.As(err, &reply):
		return reply
	case isTransient(err):
		return &wire.Error{Code: wire.CodeNoLeader, Message: err.Error()}
	case errors.Is(err, lake.ErrNotFound):
		return &wire.Error{Code: wire.CodeNotFound, Message: err.Error()}
	default:
		return &wire.Error{Code: wire.CodeInternal, Message: err.Error()}
	}
}
