// Package exitcode defines the exit codes of the commands, and maps errors to them.
package exitcode

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"syscall"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Exit codes, as the manual lists them.
const (
	Failed      = 1
	Usage       = 2
	Gate        = 3
	NotFound    = 4
	Conflict    = 5
	Denied      = 6
	Unavailable = 7
	JobFailed   = 8
	Wait        = 124
	Interrupted = 130
	PlanError   = 255 // "job plan" or "apply --dry-run" failed; these commands use code 1 for pending changes
)

// Error is an error with an exit code. If quiet is true, the error is not printed.
type Error struct {
	Code  int
	Text  string
	Quiet bool
}

func (e *Error) Error() string { return e.Text }

// Usagef returns an error with the code Usage.
func Usagef(format string, args ...any) error {
	return &Error{Code: Usage, Text: fmt.Sprintf(format, args...)}
}

// ErrWouldChange is returned by "job plan" and "apply --dry-run" if changes are pending.
var ErrWouldChange = &Error{Code: 1, Quiet: true}

// ClassOf returns the exit code for an error that is not nil.
func ClassOf(err error) int {
	var exit *Error
	var reply *wire.Error
	var operation *net.OpError
	var spec *jobfile.SpecError
	switch {
	case errors.As(err, &spec) && onlySetFlagErrors(spec):
		return Usage
	case errors.As(err, &exit):
		return exit.Code
	case errors.As(err, &reply):
		return codeOf(reply.Code)
	case errors.Is(err, context.DeadlineExceeded):
		return Unavailable
	case errors.Is(err, syscall.EADDRINUSE):
		return Conflict
	case errors.As(err, &operation):
		return Unavailable
	case errors.Is(err, fs.ErrNotExist):
		return NotFound
	default:
		return Failed
	}
}

// onlySetFlagErrors reports whether all of a job's validation errors come from --set flags.
func onlySetFlagErrors(e *jobfile.SpecError) bool {
	return !slices.ContainsFunc(e.Faults, func(f jobfile.Fault) bool { return !f.Set })
}

func codeOf(c wire.Code) int {
	switch c {
	case wire.CodeGate:
		return Gate
	case wire.CodeNotFound:
		return NotFound
	case wire.CodeConflict, wire.CodeRolledBack, wire.CodePostponed, wire.CodeOlderRun:
		return Conflict
	case wire.CodeDenied, wire.CodeUnauthenticated:
		return Denied
	case wire.CodeNoLeader, wire.CodeTooMany:
		return Unavailable
	default:
		return Failed
	}
}
