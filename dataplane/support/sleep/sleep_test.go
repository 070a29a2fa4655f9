package sleep_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/sleep"
)

func TestSleep_EndsWhenContextIsCancelled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		if !sleep.For(t.Context(), time.Minute) || time.Since(begin) != time.Minute {
			t.Errorf("it slept for %v", time.Since(begin))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		begin = time.Now()
		if sleep.For(ctx, time.Minute) || time.Since(begin) != time.Second {
			t.Errorf("it slept for %v after its context had ended", time.Since(begin))
		}
	})
}

func TestTicks_KeepsItsIntervalUntilContextEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
		defer cancel()
		begin := time.Now()
		var got []time.Duration
		for range sleep.Ticks(ctx, 10*time.Second) {
			got = append(got, time.Since(begin))
			sleep.For(ctx, time.Second) // work must not delay the next tick
		}
		want := []time.Duration{10 * time.Second, 20 * time.Second, 30 * time.Second}
		if !slices.Equal(got, want) {
			t.Errorf("ticks at %v, want %v", got, want)
		}
	})
}

func TestTicks_EndsWithItsLoop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		for range sleep.Ticks(t.Context(), time.Second) {
			break
		}
		if got := time.Since(begin); got != time.Second {
			t.Errorf("the loop took %v, want 1s", got)
		}
	})
}
