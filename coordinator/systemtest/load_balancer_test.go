package systemtest

import (
	"bufio"
	"fmt"
	"net/http"
	"testing"
	"time"
)

// The durations in these tests are simulated. They are the defaults of Google Cloud's load balancer.
const (
	balancerResponseTimeout = 30 * time.Second
	balancerIdleTimeout     = 600 * time.Second
)

func TestBlockingQueries_EndBeforeLoadBalancerTimesOut(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		const never = "999999999" // neither the Raft log nor the audit trail reaches this position
		follower := w.followers()[0]
		for _, path := range []string{
			"/v1/jobs?index=" + never,
			"/v1/audit?from=" + never,
			"/v1/coordinators/" + w.leader() + "/audit?from=" + never,
		} {
			start := time.Now()
			status := w.requestOnce(follower, http.MethodGet, path+"&wait=10m", nil)
			waited := time.Since(start)
			if status != http.StatusOK || waited < 20*time.Second || waited > balancerResponseTimeout-3*time.Second {
				t.Errorf("%s: got status %d after %v, want 200 after 20 to 27 s", path, status, waited)
			}
		}
	})
}

func TestServer_KeepsIdleConnectionLongerThanLoadBalancer(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		for _, id := range w.ids[1:] {
			w.stopCoordinator(id, false) // a lone coordinator is cheaper to simulate
		}
		conn, err := w.net.Host("balancer").Dial(t.Context(), "tcp", w.addrs[0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close() //nolint:errcheck // tests
		responses := bufio.NewReader(conn)
		for _, idle := range []time.Duration{0, balancerIdleTimeout + 10*time.Second} {
			sleep(idle)
			if _, err := fmt.Fprint(conn, "HEAD /live HTTP/1.1\r\nHost: cohort\r\n\r\n"); err != nil {
				t.Fatalf("after %v: %v", idle, err)
			}
			response, err := http.ReadResponse(responses, &http.Request{Method: http.MethodHead})
			if err != nil {
				t.Fatalf("after %v: %v", idle, err)
			}
			response.Body.Close() //nolint:errcheck // read only
		}
	})
}
