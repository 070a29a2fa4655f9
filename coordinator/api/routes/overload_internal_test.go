package routes

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/service/admission"
	"cohort/coordinator/service/route"
)

// overload fills the slots and queues of all classes until the test ends.
func overload(t *testing.T, c *admission.Controller) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var held sync.WaitGroup
	t.Cleanup(func() { cancel(); held.Wait() })
	for _, class := range []admission.Class{admission.Students, admission.Predictions, admission.Management} {
		for range 64*runtime.GOMAXPROCS(0) + 2100 {
			held.Go(func() {
				if _, done, err := c.Admit(ctx, class, false); err == nil {
					<-ctx.Done()
					done()
				}
			})
		}
	}
	synctest.Wait()
}

func TestOverload_ShedsOnlyOrdinaryRequests(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newGuardedAPI(t)
		overload(t, a.Admission)
		const plaintext route.Callers = 0
		var requests sync.WaitGroup // all are sent at once, because the overload ends while rejections are held
		defer requests.Wait()
		for _, c := range []struct {
			from         route.Callers
			method, path string
			shed         bool
		}{
			{route.App, "POST", "/v1/students/s/attempts", true},
			{route.App, "GET", "/v1/students/s?wait=1s", true},
			{route.App, "POST", "/invocations", true},
			{route.Viewer, "GET", "/v1/jobs", true},
			{route.Viewer, "GET", "/v1/jobs?wait=0s", true},
			{plaintext, "POST", "/v1/students/s/attempts", true},
			{route.Viewer, "GET", "/v1/jobs?wait=30s", false},
			{route.Viewer, "GET", "/metrics", false},
			{route.App, "GET", "/v1/status", false},
			{route.Admin, "POST", "/v1/students/s/attempts", false},
			{route.Admin, "GET", "/v1/jobs", false},
			{route.Worker, "GET", "/v1/jobs", false},
			{route.Anonymous, "GET", "/live", false},
			{route.Anonymous, "GET", "/ready", false},
			{route.Anonymous, "GET", "/ping", false},
			{plaintext, "POST", "/v1/nodes/w1/renew", false},
			{plaintext, "POST", "/v1/tasks/result", false},
			{plaintext, "HEAD", "/v1/blobs/h", false},
			{plaintext, "GET", "/v1/checkup", false},
			{plaintext, "POST", "/v1/tokens", false},
		} {
			r, w := httptest.NewRequestWithContext(t.Context(), c.method, c.path, nil), httptest.NewRecorder()
			if c.from != plaintext {
				r.TLS = &tls.ConnectionState{}
				testCallers[c.from](r)
			}
			status, after := http.StatusTeapot, "" // the handler ran
			if c.shed {
				status, after = http.StatusTooManyRequests, "1"
			}
			requests.Go(func() {
				a.mux.ServeHTTP(w, r)
				if got := w.Header().Get("Retry-After"); w.Code != status || got != after {
					t.Errorf("%+v: status %d, Retry-After %q; want %d, %q", c, w.Code, got, status, after)
				}
			})
		}
	})
}

func TestOverload_HoldsRejectionsWithoutDelayingOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newGuardedAPI(t)
		overload(t, a.Admission)
		send := func(from route.Callers, path string) time.Duration {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, nil)
			if from != 0 {
				r.TLS = &tls.ConnectionState{}
				testCallers[from](r)
			}
			start := time.Now()
			a.mux.ServeHTTP(httptest.NewRecorder(), r)
			return time.Since(start)
		}
		var rejected sync.WaitGroup
		defer rejected.Wait()
		rejected.Go(func() {
			if got := send(route.App, "/v1/students/s/attempts"); got != time.Second {
				t.Errorf("the rejection took %v of simulated time, want 1s", got)
			}
		})
		synctest.Wait()
		if got := len(a.inFlight.count); got != 0 {
			t.Errorf("%d callers have requests in progress, want a held rejection not to count", got)
		}
		if got := send(0, "/v1/nodes/w1/renew"); got != 0 {
			t.Errorf("a lease renewal took %v of simulated time, want no wait", got)
		}
	})
}

func TestIsForwarded_TrustsOnlyCoordinators(t *testing.T) {
	t.Parallel()
	a := newGuardedAPI(t)
	for from, want := range map[route.Callers]bool{route.Coordinator: true, route.Worker: false, route.App: false} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/students", nil)
		r.TLS = &tls.ConnectionState{}
		r.Header.Set(headerForwarded, "c2")
		if testCallers[from](r); a.isForwarded(r) != want {
			t.Errorf("caller %b: got %t, want %t", from, !want, want)
		}
	}
}
