package leaktest_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/dataplane/support/leaktest"
)

func TestFind_ReportsBlockedGoroutine(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	go func() { <-release }()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := leaktest.Find(ctx); err == nil || !strings.Contains(err.Error(), t.Name()) {
		t.Errorf("got %v, want an error that names the goroutine", err)
	}
}

func TestFind_WaitsForGoroutineThatOutlastsGoleak(t *testing.T) {
	probe, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { <-probe.Done() }()
	if goleak.Find() == nil {
		t.Fatal("goleak does not see the goroutine")
	}
	time.AfterFunc(time.Second, cancel) // goleak gives up after about half a second
	if err := leaktest.Find(t.Context()); err != nil {
		t.Error(err)
	}
}
