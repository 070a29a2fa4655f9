package task

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"cohort/coordinator/wire"
)

// TimeoutError ends an attempt that takes longer than its stage allows.
type TimeoutError struct {
	stage string
	limit time.Duration

	isWorkersLimit bool
}

var zeroParts = regexp.MustCompile(`([hm])(?:0m)?0s$`)

// Error omits zero units from the limit: 10m, not 10m0s.
func (e *TimeoutError) Error() string {
	text := fmt.Sprintf("stage %s took longer than %s", e.stage, zeroParts.ReplaceAllString(e.limit.String(), "$1"))
	if e.isWorkersLimit {
		text += ", the worker's exec_timeout: set the stage's timeout to allow more time"
	}
	return text
}

// WithTimeout returns a context that ends after the stage's timeout, if the stage has one. The caller must call
// the returned cancel function.
func WithTimeout(work context.Context, s wire.Stage) (context.Context, context.CancelFunc) {
	if s.Timeout <= 0 {
		return work, func() {}
	}
	limit := time.Duration(s.Timeout) * time.Millisecond
	return context.WithTimeoutCause(work, limit, &TimeoutError{stage: s.Name, limit: limit})
}

// WithExecTimeout is like WithTimeout, but a stage without a timeout gets the worker's limit; see Env.ExecTimeout.
func WithExecTimeout(work context.Context, s wire.Stage, limit time.Duration) (context.Context, context.CancelFunc) {
	if s.Timeout > 0 || limit <= 0 {
		return WithTimeout(work, s)
	}
	return context.WithTimeoutCause(work, limit, &TimeoutError{stage: s.Name, limit: limit, isWorkersLimit: true})
}
