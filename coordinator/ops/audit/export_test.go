package audit

import (
	"context"
	"time"
)

// RetryAfterFailure is called every second by Run.
func (l *Log) RetryAfterFailure() { l.retryAfterFailure() }

// Request records a request as Record does, without a handler.
func (l *Log) Request(ctx context.Context, method, pattern string, students []string, status int) error {
	return l.appendRequest(l.requestLine(ctx, method, pattern, students, status))
}

// EndRefusalPeriods ends the periods that began at or before a time.
func (l *Log) EndRefusalPeriods(began time.Time) { l.endRefusalPeriods(began) }
