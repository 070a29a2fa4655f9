package serve

import (
	"context"
	"sync"
	"time"
)

const (
	// longStep is the size in bytes above which a step needs admission. A year of answers is smaller.
	longStep = 256 << 10
	// longStepBudget limits the total size of a replica's admitted steps. A step takes up to ten times its size in memory.
	longStepBudget = 6 << 20
	// admissionTime is how long a step can hold its part of the budget, so that a stalled gateway does not block the other gateways.
	admissionTime = 5 * time.Second
)

// admitStep waits until the replica has memory for a step of the given size in bytes, which is negative if it is unknown. The caller
// must read the step only afterwards, and call release after its response. A step that exceeds the whole budget runs alone.
func (r *Replica) admitStep(ctx context.Context, size int64) (release func(), err error) {
	if size < 0 || size > longStepBudget {
		size = longStepBudget
	}
	if size <= longStep {
		return func() {}, nil
	}
	if err := r.longSteps.Acquire(ctx, size); err != nil {
		return nil, context.Cause(ctx)
	}
	free := sync.OnceFunc(func() { r.longSteps.Release(size) })
	timer := time.AfterFunc(admissionTime, free)
	return func() {
		timer.Stop()
		free()
	}, nil
}
