package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The timeout cuts the last connection attempt short. Its error must not replace the more informative error of an
// earlier attempt.
func TestOnBrokerConnect_TimeoutDoesNotReplaceEarlierError(t *testing.T) {
	t.Parallel()
	late := fmt.Errorf("dial: %w", context.DeadlineExceeded)
	for name, c := range map[string]struct {
		attempts []error
		want     error
	}{
		"refused_then_late":     {[]error{io.EOF, late}, io.EOF},
		"refused_then_canceled": {[]error{io.EOF, context.Canceled}, io.EOF},
		"always_late":           {[]error{late, late}, late},
		"late_then_refused":     {[]error{late, io.EOF}, io.EOF},
		"refused_then_taken":    {[]error{io.EOF, nil}, nil},
	} {
		k := &Source{}
		for _, err := range c.attempts {
			k.OnBrokerConnect(kgo.BrokerMetadata{}, 0, nil, err)
		}
		if !errors.Is(k.connectErr, c.want) {
			t.Errorf("%s: %v, want %v", name, k.connectErr, c.want)
		}
	}
}

func TestRetryMomentary_EndsAtTheTimeoutOrAFinalError(t *testing.T) {
	t.Parallel()
	const timeout = 7 * time.Second
	for name, c := range map[string]struct {
		op   func(context.Context) error
		want error
		took time.Duration
	}{
		"no response":   {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, context.DeadlineExceeded, timeout},
		"no leader":     {func(context.Context) error { return kerr.LeaderNotAvailable }, kerr.LeaderNotAvailable, timeout},
		"refused login": {func(context.Context) error { return kerr.SaslAuthenticationFailed }, kerr.SaslAuthenticationFailed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				err := (&Source{timeout: timeout}).retryTransient(t.Context(), c.op)
				if took := time.Since(start); !errors.Is(err, c.want) || took != c.took {
					t.Errorf("got %v after %v, want %v after %v", err, took, c.want, c.took)
				}
			})
		})
	}
}
