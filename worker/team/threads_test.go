package team

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"

	"cohort/dataplane/support/panics"
)

// partsOf returns parts of equal cost.
func partsOf(functions ...func() error) (parts []part) {
	for _, f := range functions {
		parts = append(parts, part{compute: f})
	}
	return parts
}

func TestRunParallel_StartsCostlyPartsFirst(t *testing.T) {
	t.Parallel()
	var parts []part
	var started []int
	for _, cost := range []int{1, 3, 2} {
		parts = append(parts, part{cost: cost, compute: func() error {
			started = append(started, cost)
			return fmt.Errorf("cost %d", cost)
		}})
	}
	err := runParallel(t.Context(), 1, parts)
	if want := []int{3, 2, 1}; !slices.Equal(started, want) || err == nil || err.Error() != "cost 1" {
		t.Errorf("got the order %v and the error %v, want %v and the first part's error", started, err, want)
	}
}

func TestRunParallel_ReturnsFirstErrorInOrder(t *testing.T) {
	t.Parallel()
	first, secondEnded := errors.New("first"), make(chan struct{})
	err := runParallel(t.Context(), 2, partsOf(
		func() error { <-secondEnded; return first },
		func() error { return errors.New("second") },
		func() error { close(secondEnded); return nil },
	))
	if !errors.Is(err, first) {
		t.Errorf("got %v, want %v", err, first)
	}
}

func TestRunParallel_StaysWithinCores(t *testing.T) {
	t.Parallel()
	for _, cores := range []int{0, 1, 3} {
		var running atomic.Int32
		check := func() error {
			defer running.Add(-1)
			if n := int(running.Add(1)); n > max(cores, 1) {
				return fmt.Errorf("%d functions run on %d cores", n, cores)
			}
			runtime.Gosched()
			return nil
		}
		if err := runParallel(t.Context(), cores, slices.Repeat(partsOf(check), 50)); err != nil {
			t.Error(err)
		}
	}
}

func TestRunParallel_ReportsPanicAndCancellation(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(panics.WithReporter(t.Context(), func(*panics.Error) {}))
	fail := func() error { panic("test") }
	if _, ok := errors.AsType[*panics.Error](runParallel(ctx, 1, partsOf(fail))); !ok {
		t.Error("a panic did not become a *panics.Error")
	}
	cancel()
	if err := runParallel(ctx, 1, partsOf(fail)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
