package bench

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/dataplane/support/leaktest"
	"cohort/kernels"
)

// NewServing leaks no goroutine, no matter when its context is canceled.
func TestNewServing_LeaksNoGoroutineWhenCanceled(t *testing.T) {
	earlier := goleak.IgnoreCurrent()
	a := ServingConfig{Shape: kernels.Shape{Skills: 5, Hidden: 8, Layers: 1}, Length: 10, Lanes: 1}
	for _, after := range []time.Duration{0, 50 * time.Millisecond, 300 * time.Millisecond} {
		ctx, cancel := context.WithTimeout(t.Context(), after)
		s, err := NewServing(ctx, a)
		cancel()
		if err == nil { // startup finished before the timeout
			err = s.Close()
		}
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after %v: %v", after, err)
		}
	}
	if err := leaktest.Find(t.Context(), earlier); err != nil {
		t.Error(err)
	}
}
