package gateway

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/sleep"
)

func TestHedging_DoesNotBlameVersionForItsWorkersPause(t *testing.T) {
	const pause = 400 * time.Millisecond // simulated; the previous version responds when it ends
	for _, tc := range []struct {
		name          string
		canaryAddr    string
		canaryLatency time.Duration
		wantFailure   bool
	}{
		{name: "same pause", canaryAddr: "w1:1/2", canaryLatency: pause + time.Millisecond},
		{name: "hung version", canaryAddr: "w1:1/2", canaryLatency: time.Hour, wantFailure: true},
		{name: "other worker", canaryAddr: "w2:1/2", canaryLatency: pause + time.Millisecond, wantFailure: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := newFakeCluster(t, "")
			o.deploy(Deployed{Model: "m", Routes: trafficRoutes(50, 50), Replicas: map[int][]string{1: {"w1:1/1"}, 2: {tc.canaryAddr}}})
			m := o.table.Load().models["m"]
			canaryFirst := append(m.ofVersion(2).byLoad(0), m.ofVersion(1).byLoad(0)...)
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				respondsAt := map[int]time.Time{1: start.Add(pause), 2: start.Add(tc.canaryLatency)}
				s := &replicaSearch{g: o.Gateway, name: "m", hedgeDelay: hedgeDelay, candidates: func() []*replica { return canaryFirst }}
				s.prepare = func(_ context.Context, r *replica) (sendRequest, error) {
					return func(ctx context.Context) (*replicaResponse, error) {
						sleep.For(ctx, time.Until(respondsAt[r.version]))
						return &replicaResponse{status: http.StatusOK}, ctx.Err()
					}, nil
				}
				_, from, err := s.run(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				if from.version != 1 {
					t.Errorf("version %d responded, want 1", from.version)
				}
				if got := s.failedVersions[2]; got != tc.wantFailure {
					t.Errorf("the canary has failed: %t, want %t", got, tc.wantFailure)
				}
			})
		})
	}
}

func TestHedging_StartsNoRoundAfterItsTimeLimit(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(Deployed{Model: "m", Routes: trafficRoutes(50, 50), Replicas: map[int][]string{1: {"w1:1/1"}, 2: {"w2:1/2"}}})
	m := o.table.Load().models["m"]
	silent := append(m.ofVersion(1).byLoad(0), m.ofVersion(2).byLoad(0)...)
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		s := &replicaSearch{g: o.Gateway, name: "m", hedgeDelay: hedgeDelay, retryLimit: retryTime}
		s.candidates = func() []*replica { return silent }
		s.prepare = func(context.Context, *replica) (sendRequest, error) {
			return func(ctx context.Context) (*replicaResponse, error) {
				requests.Add(1)
				sleep.For(ctx, replicaTimeout)
				return nil, context.DeadlineExceeded
			}, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if _, _, err := s.run(ctx); err == nil || requests.Load() != 2 {
			t.Errorf("error = %v after %d requests, want a failure after one request to each replica", err, requests.Load())
		}
	})
}
