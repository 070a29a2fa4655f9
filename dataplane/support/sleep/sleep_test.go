package sleep_test

import (
	"context"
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
