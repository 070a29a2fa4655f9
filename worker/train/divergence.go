package train

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/kernels"
	"cohort/worker/task"
)

// divergedError replaces the message of a *kernels.NonFiniteError. That message names the sequence in which the overflow
// first appeared, which suggests bad data. Inputs are bounded, so the cause is always that the weights grew too large.
type divergedError struct {
	text  string
	cause error
}

func (e *divergedError) Error() string { return e.text }
func (e *divergedError) Unwrap() error { return e.cause }

// explainDivergence converts an overflow in the given epoch (counted from 0) to a *divergedError. It returns other
// errors unchanged.
func explainDivergence(err error, c dkt.Config, epoch int) error {
	overflow, ok := errors.AsType[*kernels.NonFiniteError](err)
	if !ok {
		return err
	}
	text := fmt.Sprintf("training diverged in epoch %d (%s is not finite or out of range): lower the learning rate train.lr, which is %g",
		epoch+1, overflow.Tensor, c.Rate.Base)
	if c.Decay > 0 {
		text += fmt.Sprintf(", or train.weight_decay, which is %g", c.Decay)
	}
	return &divergedError{text: text, cause: err}
}

// ExplainingOverflow wraps f so that an overflow of the model's weights is reported as a diverged training run.
func ExplainingOverflow(f task.Func) task.Func {
	return func(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
		r, err := f(ctx, env, a)
		return r, explainOverflow(err)
	}
}

// explainOverflow is like explainDivergence, for weights that overflow only after training, for example on the test
// students.
func explainOverflow(err error) error {
	overflow, isOverflow := errors.AsType[*kernels.NonFiniteError](err)
	_, isExplained := errors.AsType[*divergedError](err)
	if !isOverflow || isExplained {
		return err
	}
	text := fmt.Sprintf("the model's training diverged (%s is not finite or out of range): train it with a lower learning rate train.lr",
		overflow.Tensor)
	return &divergedError{text: text, cause: err}
}
