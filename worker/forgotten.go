package worker

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// ErasedStudents caches the set of erased students. It is safe for concurrent use.
type ErasedStudents struct {
	lock   chan struct{} // held during a request, so that concurrent tasks download a changed list once; guards the fields below
	digest string        // empty before the first response
	set    *wire.ForgottenSet
}

// NewErasedStudents returns an empty cache.
func NewErasedStudents() *ErasedStudents { return &ErasedStudents{lock: make(chan struct{}, 1)} }

// loadCurrent returns the current set. Every call asks the leader, because a task must know each erasure that was acknowledged
// before the call. The leader sends the list only if it has changed.
func (e *ErasedStudents) loadCurrent(ctx context.Context, api Coordinator) (*wire.ForgottenSet, error) {
	select {
	case e.lock <- struct{}{}:
		defer func() { <-e.lock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	r, err := api.ForgottenIfChanged(ctx, e.digest)
	if err != nil {
		return nil, err
	}
	if r.Digest != e.digest {
		e.digest = r.Digest
		e.set = wire.NewForgottenSet(r.Students)
	}
	return e.set, nil
}

// forgottenStudents returns the erased students, which extract stages must skip. It retries until the coordinator
// responds.
func (n *Node) forgottenStudents(ctx context.Context) (set dataplane.Forgotten, err error) {
	err = callUntilAnswered(ctx, nil, func(ctx context.Context) (err error) {
		set, err = n.cfg.Erased.loadCurrent(ctx, n.cfg.API)
		return err
	})
	return set, err
}
