package poll_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/poll"
)

func TestBackoff_LengthensPausesUpToTheMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var got []int64
		poll.Backoff(100*time.Millisecond, 115*time.Millisecond).Until(t, "five checks", func() bool {
			got = append(got, time.Since(start).Milliseconds())
			return len(got) == 5
		})
		if want := []int64{0, 100, 210, 325, 440}; !slices.Equal(got, want) {
			t.Errorf("got checks after %v ms, want %v", got, want)
		}
	})
}

func TestRetry_ReturnsTheLastErrorAfterTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		err := poll.Every(2*time.Second).Within(5*time.Second).Retry(t.Context(), func() error { return io.EOF })
		if waited := time.Since(start); !errors.Is(err, io.EOF) || waited != 6*time.Second {
			t.Errorf("got %v after %v, want EOF after 6s", err, waited)
		}
	})
}

func TestWithin_ChecksOnceWithZeroTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		checks := 0
		poll.Every(time.Second).Within(0).Until(&r, "a second check", func() bool {
			checks++
			return checks == 2
		})
		if checks != 1 || r.failure == "" {
			t.Errorf("got %d checks and failure %q, want one check and a failure", checks, r.failure)
		}
	})
}

func TestRetry_StopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := poll.Every(time.Hour).Retry(ctx, func() error { return io.EOF })
	if !errors.Is(err, context.Canceled) || !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want both the cancellation and EOF", err)
	}
}

// recorder keeps the last failure.
type recorder struct{ failure string }

func (r *recorder) Helper()                           {}
func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestUntil_FailsTheTestIfTheConditionNeverHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		poll.Until(&r, "a leader", func() bool { return false })
		if !strings.Contains(r.failure, "a leader") {
			t.Errorf("got failure %q, want one that names the condition", r.failure)
		}
	})
}
