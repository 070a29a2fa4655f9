package gateway

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
)

// slowReplicas is a gateway with two replicas on an in-memory network. The first request to reach either replica is
// slow, and all later requests return immediately.
type slowReplicas struct {
	*Gateway
	net    *simnet.Network
	calls  atomic.Int64
	ended  atomic.Int64 // number of calls that the client cancelled
	first  atomic.Value // name of the host that got the first request
	closed []func() error
}

func newSlowReplicas(t *testing.T, firstTakes time.Duration) *slowReplicas {
	t.Helper()
	o := &slowReplicas{net: simnet.New(1)}
	d := Deployed{Model: "m", Routes: trafficRoutes(100), Replicas: map[int][]string{}}
	for _, name := range []string{"a", "b"} {
		l := o.net.Host(name).Listen(0)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if o.calls.Add(1) == 1 {
				o.first.Store(name)
				select {
				case <-time.After(firstTakes):
				case <-r.Context().Done():
					o.ended.Add(1)
				}
			}
			_, _ = io.WriteString(w, name)
		})}
		go server.Serve(l) //nolint:errcheck // it ends with the test
		o.closed = append(o.closed, server.Close)
		d.Replicas[1] = append(d.Replicas[1], l.Addr().String())
	}
	o.Gateway = New(Config{
		ID: "c1", State: state.New(), Deployments: func() []Deployed { return []Deployed{d} },
		Dial: o.net.Host("gateway").Dial, Logger: slog.New(slog.DiscardHandler),
	})
	return o
}

func (o *slowReplicas) close() {
	o.Close()
	for _, f := range o.closed {
		_ = f()
	}
	synctest.Wait()
}

// invoke sends a body of the given size, and returns the response and its latency.
func (o *slowReplicas) invoke(ctx context.Context, size int) (*httptest.ResponseRecorder, time.Duration) {
	w, start := httptest.NewRecorder(), time.Now()
	_ = o.proxy(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/invocations", strings.NewReader(strings.Repeat(" ", size)))) // always nil
	synctest.Wait()
	return w, time.Since(start)
}

func TestBatch_IsNotHedgedAndTimesOutAfterOneMinute(t *testing.T) {
	for name, c := range map[string]struct {
		size, status int
		firstTakes   time.Duration // delay of the first replica
		took         time.Duration // expected latency of the request
		calls, ended int64
		counted      int64 // expected number of requests in the live statistics
	}{
		"slow batch":      {batchSize + 1, http.StatusOK, 59 * time.Second, 59 * time.Second, 1, 0, 0},
		"endless batch":   {batchSize + 1, http.StatusGatewayTimeout, time.Hour, 60 * time.Second, 1, 1, 0},
		"hanging replica": {batchSize, http.StatusOK, time.Hour, hedgeDelay, 2, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newSlowReplicas(t, c.firstTakes)
				defer o.close()
				w, took := o.invoke(t.Context(), c.size)
				if w.Code != c.status || took != c.took || o.calls.Load() != c.calls || o.ended.Load() != c.ended {
					t.Errorf("%d %s after %v, %d calls, %d of them ended", w.Code, w.Body, took, o.calls.Load(), o.ended.Load())
				}
				if s := o.Live("m")[1]; s.Requests != c.counted || s.Errors != 0 {
					t.Errorf("the live statistics have %d requests, %d errors", s.Requests, s.Errors)
				}
			})
		})
	}
}

func TestBatch_FailsOverFromDeadReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newSlowReplicas(t, time.Hour)
		defer o.close()
		time.AfterFunc(30*time.Second, func() { o.net.Isolate(o.first.Load().(string)) })
		if w, took := o.invoke(t.Context(), batchSize+1); w.Code != http.StatusOK || w.Body.String() == o.first.Load() || took != 30*time.Second {
			t.Errorf("%d %s after %v", w.Code, w.Body, took)
		}
	})
}

func TestBatch_IsCancelledWhenClientDisconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newSlowReplicas(t, time.Hour)
		defer o.close()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if _, took := o.invoke(ctx, batchSize+1); took != 5*time.Second || o.calls.Load() != 1 || o.ended.Load() != 1 {
			t.Errorf("after %v: %d calls, %d of them ended", took, o.calls.Load(), o.ended.Load())
		}
	})
}

func TestProxy_RejectsOversizedResponseWithoutRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newSlowReplicas(t, 0)
		defer o.close()
		o.maxResponse = 0
		w, _ := o.invoke(t.Context(), 1)
		if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "send fewer sequences") || o.calls.Load() != 1 {
			t.Errorf("%d %s, %d calls", w.Code, w.Body, o.calls.Load())
		}
	})
}
