package gateway

import (
	"context"
	"sync"
	"time"

	"cohort/coordinator/service/admission"
	"cohort/coordinator/wire"
)

// Limits on the requests for one student. Each request may have to replay the whole history, so an account that many people
// share could otherwise take all memory.
const (
	maxTurns   = 3   // requests that are predicted at once
	maxWaiting = 500 // further requests
	maxWait    = 10 * time.Second
)

// studentTurns limits the concurrent requests for each student. The zero value is ready to use.
type studentTurns struct {
	mu        sync.Mutex // guards byStudent and each turnQueue.requests
	byStudent map[string]*turnQueue
}

type turnQueue struct {
	semaphore chan struct{}
	requests  int // running and waiting
}

var errBusyStudent = apiError(wire.CodeTooMany, "too many requests for this student are in progress: send fewer at once, or give each person their own student id")

// take waits for a turn. It returns errBusyStudent if the wait is too long. Unless it fails, the caller must call end at least once.
func (t *studentTurns) take(ctx context.Context, student string) (end func(), err error) {
	queue, requests := t.addRequests(student, 1)
	err = errBusyStudent
	if requests <= maxTurns+maxWaiting {
		err = queue.await(ctx)
	}
	if err != nil {
		t.addRequests(student, -1)
		return nil, err
	}
	return sync.OnceFunc(func() {
		<-queue.semaphore
		t.addRequests(student, -1)
	}), nil
}

// addRequests changes the number of a student's requests, and returns the student's queue and the new number.
func (t *studentTurns) addRequests(student string, change int) (*turnQueue, int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byStudent == nil {
		t.byStudent = map[string]*turnQueue{}
	}
	queue := t.byStudent[student]
	if queue == nil {
		queue = &turnQueue{semaphore: make(chan struct{}, maxTurns)}
		t.byStudent[student] = queue
	}
	queue.requests += change
	if queue.requests == 0 {
		delete(t.byStudent, student)
	}
	return queue, queue.requests
}

func (q *turnQueue) await(ctx context.Context) error {
	select {
	case q.semaphore <- struct{}{}:
		return nil
	default:
	}
	if !admission.Park(ctx) { // other students would queue behind this student
		return errBusyStudent
	}
	select {
	case q.semaphore <- struct{}{}:
		return nil
	case <-time.After(maxWait):
		return errBusyStudent
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
