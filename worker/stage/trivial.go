package stage

import (
	"context"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// runNoop does nothing. For tests, the settings can make its first attempts fail.
func runNoop(_ context.Context, _ task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := task.Settings[stagekind.NoopSettings](a.Stage)
	if err == nil && a.Task.Attempt <= s.FailAttempts {
		err = fmt.Errorf("attempt %d fails on purpose, as the stage's settings request", a.Task.Attempt)
	}
	return r, err
}

// runIdle waits until ctx ends, and returns its cause.
func runIdle(ctx context.Context, _ task.Env, _ wire.Assignment) (wire.TaskResult, error) {
	<-ctx.Done()
	return wire.TaskResult{}, context.Cause(ctx)
}
