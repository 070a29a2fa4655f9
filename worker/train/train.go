// Package train runs distributed training tasks. Each task participates in successive training
// rounds together with the other tasks of its stage.
package train

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/kernels"
	"cohort/worker/collective"
	"cohort/worker/model"
	"cohort/worker/rounds"
	"cohort/worker/task"
)

// inputf returns a *model.InputError, which fails the task without a retry.
func inputf(format string, args ...any) error {
	return &model.InputError{Text: fmt.Sprintf(format, args...)}
}

// Tasks returns the task functions for the train and trial stages.
func Tasks() task.Table {
	return task.Table{
		stagekind.Train: ExplainingOverflow(Train),
		stagekind.Trial: ExplainingOverflow(Trial),
	}
}

// Train runs a training task: it loads the data, trains in successive rounds, and stores the best weights.
func Train(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	j, err := Open(ctx, env, a)
	if err != nil {
		return wire.TaskResult{}, err
	}
	defer j.Close()
	m := newMember(ctx, j, a, nil)
	if err := m.train(ctx); err != nil {
		return wire.TaskResult{}, err
	}
	return j.Finish(ctx, m.st)
}

// CauseOf returns the cause to report to the coordinator for a task's error. The cause determines whether the task is
// retried, and whether the attempt counts against its retries.
func CauseOf(err error) wire.Cause {
	if err == nil {
		return wire.CauseNone
	}
	if wrong, ok := errors.AsType[*ArithmeticError](err); ok {
		return wrong.cause()
	}
	if _, ok := errors.AsType[*task.WrongGPUError](err); ok {
		return wire.CauseNode
	}
	if _, ok := errors.AsType[*collective.PeerLostError](err); ok {
		return wire.CausePeer
	}
	if _, ok := errors.AsType[*rounds.RecalledError](err); ok {
		return wire.CauseDrain
	}
	if _, ok := errors.AsType[*dataplane.InputError](err); ok {
		return wire.CauseFatal
	}
	if _, ok := errors.AsType[*model.InputError](err); ok {
		return wire.CauseFatal
	}
	if _, ok := errors.AsType[*kernels.NonFiniteError](err); ok {
		return wire.CauseFatal // training is deterministic, so a retry would overflow too
	}
	for _, fatal := range []error{dkt.ErrNoTrain, dkt.ErrNoValid, metric.ErrOneClass, metric.ErrEmpty, collective.ErrDiverged} {
		if errors.Is(err, fatal) {
			return wire.CauseFatal
		}
	}
	return wire.CauseTask
}

// SettingsOf decodes a stage's settings.
func SettingsOf[T any](s wire.Stage) (t T, err error) {
	if err := json.Unmarshal(s.Settings, &t); err != nil {
		return t, inputf("invalid settings of stage %s: %v", s.Name, err)
	}
	return t, nil
}
