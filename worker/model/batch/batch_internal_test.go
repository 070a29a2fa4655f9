package batch

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"
)

// If a request times out before a lane has computed its sequences, it must get an error and not an empty result.
func TestBatcher_FailsRequestThatTimesOutInQueue(t *testing.T) {
	b := New([]Lane[int]{gatedLane{}}, 64, func(int) {})
	defer b.Close()
	late := errors.New("time is up")
	for range 8 {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(late)
		w, err := b.enqueue(ctx, b.queue, []*int{new(1), new(2)})
		if err != nil {
			t.Fatal(err)
		}
		<-w.done
		if !errors.Is(w.failed, late) {
			t.Fatalf("got %v", w.failed)
		}
	}
}

// gatedLane sends each run that it starts to begun. It finishes no run until gate is closed.
type gatedLane struct {
	begun chan int
	gate  chan struct{}
}

func (l gatedLane) Serve(next func() *int, ended func(*int, error)) error {
	for r := next(); r != nil; r = next() {
		l.begun <- *r
		<-l.gate
		ended(r, nil)
	}
	return nil
}

// Even if large requests fill their queue, a small request is accepted and computed first.
func TestBatcher_RunsSmallRequestsFirst(t *testing.T) {
	l := gatedLane{make(chan int, 10), make(chan struct{})}
	b := New([]Lane[int]{l}, 3, func(int) {})
	put := func(queue *runQueue[int], numbers ...int) error {
		runs := make([]*int, len(numbers))
		for k := range numbers {
			runs[k] = &numbers[k]
		}
		_, err := b.enqueue(t.Context(), queue, runs)
		return err
	}
	if err := put(b.lowPriority, 1); err != nil {
		t.Fatal(err)
	}
	order := []int{<-l.begun}
	for _, err := range []error{put(b.lowPriority, 2, 3, 4), put(b.queue, 5), put(b.queue, 6, 7)} {
		if err != nil {
			t.Error(err)
		}
	}
	if err := put(b.lowPriority, 8); !errors.Is(err, ErrBusy) {
		t.Errorf("a full queue: %v", err)
	}
	close(l.gate)
	b.Close()
	close(l.begun)
	for k := range l.begun {
		order = append(order, k)
	}
	if !slices.Equal(order, []int{1, 5, 6, 7, 2, 3, 4}) {
		t.Errorf("computed in the order %v", order)
	}
}

func TestRunShort_NeverSharesALane(t *testing.T) {
	l := gatedLane{make(chan int, 10), make(chan struct{})}
	b := New([]Lane[int]{l}, 3, func(int) {})
	first, second, ended := 1, 2, make(chan error)
	go func() { ended <- b.RunShort(t.Context(), &first) }()
	<-l.begun
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := b.RunShort(ctx, &second); !errors.Is(err, context.DeadlineExceeded) || len(l.begun) > 0 {
		t.Errorf("on a busy lane: got %v and %d more runs, want a timeout and 0", err, len(l.begun))
	}
	close(l.gate)
	if err := <-ended; err != nil {
		t.Error(err)
	}
	b.Close()
	if err := b.RunShort(t.Context(), &first); !errors.Is(err, ErrClosed) {
		t.Errorf("after close: got %v, want %v", err, ErrClosed)
	}
}
