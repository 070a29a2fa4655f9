package task

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
)

func TestTimeoutError_OmitsZeroUnitsAfterHours(t *testing.T) {
	for limit, want := range map[time.Duration]string{90 * time.Minute: " 1h30m", 2 * time.Hour: " 2h"} {
		err := &TimeoutError{stage: "load", limit: limit}
		if !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %q, want it to end with %q", err, want)
		}
	}
}

func TestWithExecTimeout_LimitsOnlyAStageWithoutATimeout(t *testing.T) {
	for name, c := range map[string]struct {
		stage, worker, want time.Duration
		namesKey            bool
	}{
		"no limit":        {},
		"only the worker": {worker: time.Hour, want: time.Hour, namesKey: true},
		"only the stage":  {stage: time.Minute, want: time.Minute},
		"shorter stage":   {stage: time.Minute, worker: time.Hour, want: time.Minute},
		"longer stage":    {stage: 2 * time.Hour, worker: time.Hour, want: 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := WithExecTimeout(t.Context(), wire.Stage{Timeout: c.stage.Milliseconds()}, c.worker)
				defer cancel()
				var got time.Duration
				var message string
				if deadline, isLimited := ctx.Deadline(); isLimited {
					got = time.Until(deadline)
					<-ctx.Done()
					message = context.Cause(ctx).Error()
				}
				if got != c.want {
					t.Errorf("limit = %s, want %s", got, c.want)
				}
				if namesKey := strings.Contains(message, "exec_timeout"); namesKey != c.namesKey {
					t.Errorf("%q names exec_timeout: %t, want %t", message, namesKey, c.namesKey)
				}
			})
		})
	}
}
