package client_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// loadBalancer is a transport that responds to its first requests with status 504 after 30 seconds.
type loadBalancer struct {
	timeouts int
	requests []*http.Request
}

func (b *loadBalancer) RoundTrip(r *http.Request) (*http.Response, error) {
	b.requests = append(b.requests, r)
	w := httptest.NewRecorder()
	body := "{}"
	if len(b.requests) <= b.timeouts {
		<-time.After(30 * time.Second)
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusGatewayTimeout)
		body = "<html>504</html>"
	}
	_, err := w.WriteString(body)
	return w.Result(), err
}

func (b *loadBalancer) newClient() *client.Client {
	return client.New([]string{"https://school.example/cohort/"}, client.Options{HTTP: &http.Client{Transport: b}})
}

func TestClient_RetriesGatewayTimeoutWithSameRequestID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &loadBalancer{timeouts: 1}
		if _, err := b.newClient().Submit(t.Context(), "name: job"); err != nil || len(b.requests) != 2 {
			t.Fatalf("%v after %d requests, want success after 2", err, len(b.requests))
		}
		first := b.requests[0].Header.Get(wire.HeaderRequest)
		if second := b.requests[1].Header.Get(wire.HeaderRequest); first == "" || first != second {
			t.Errorf("request IDs are %q and %q, want the same ID", first, second)
		}

		_, err := (&loadBalancer{timeouts: 100}).newClient().Jobs(t.Context())
		if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNoLeader || reply.Message != "GET /v1/jobs: Gateway Timeout" {
			t.Errorf("got %v, want the code unavailable without the error page", err)
		}
	})
}

func TestClient_DoesNotRepeatSingleUseRequestAfterGatewayTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &loadBalancer{timeouts: 100}
		c := b.newClient()
		_, code := c.LoginCode(t.Context(), wire.LoginCode{})
		_, device := c.LoginDeviceToken(t.Context(), wire.LoginDeviceCode{})
		_, restore := c.Restore(t.Context(), 1, "hash", 1, func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("x")), nil })
		for _, err := range []error{code, device, restore} {
			if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNoLeader {
				t.Errorf("got %v, want the code unavailable", err)
			}
		}
		if len(b.requests) != 3 {
			t.Errorf("got %d requests, want 3", len(b.requests))
		}
	})
}

func TestClient_KeepsPathPrefixAndLimitsBlockingQueries(t *testing.T) {
	t.Parallel()
	b := &loadBalancer{}
	c := b.newClient()
	_, _, job := c.Job(t.Context(), "job", 1, time.Minute)
	_, logs := c.Logs(t.Context(), "job", 1, time.Minute)
	_, tasks := c.Tasks(t.Context(), "w1", "session", 1, 30*time.Second)
	if err := errors.Join(job, logs, tasks); err != nil {
		t.Fatal(err)
	}
	if len(b.requests) != 3 {
		t.Errorf("got %d requests, want 3", len(b.requests))
	}
	for _, r := range b.requests {
		if !strings.HasPrefix(r.URL.Path, "/cohort/v1/") || r.URL.Query().Get("wait") != "25s" {
			t.Errorf("got %s, want the prefix /cohort/v1/ and wait=25s", r.URL)
		}
	}
}
