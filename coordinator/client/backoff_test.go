package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// sheddingServer is a transport that rejects the first s.rejections requests with status 429.
type sheddingServer struct {
	rejections int
	retryAfter string
	hold       time.Duration // how long a rejection takes
	tries      int
	ids        map[string]bool
}

func (s *sheddingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.ids[r.Header.Get(wire.HeaderRequest)] = true
	if s.tries++; s.tries <= s.rejections {
		<-time.After(s.hold)
		w.Header().Set("Retry-After", s.retryAfter)
		w.WriteHeader(http.StatusTooManyRequests)
	}
	_, err := w.WriteString("{}")
	return w.Result(), err
}

func TestClient_BacksOffWhenServerIsOverloaded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		submit := func(rejections int, retryAfter string) (*sheddingServer, time.Duration, error) {
			s, start := &sheddingServer{rejections: rejections, retryAfter: retryAfter, ids: map[string]bool{}}, time.Now()
			c := client.New([]string{"c1"}, client.Options{HTTP: &http.Client{Transport: s}, Patience: time.Minute})
			_, err := c.Submit(t.Context(), "name: job")
			return s, time.Since(start), err
		}
		delays := map[time.Duration]bool{}
		for range 10 {
			s, took, err := submit(1, "3")
			if err != nil || len(s.ids) != 1 || took < 3*time.Second || took >= 6*time.Second {
				t.Fatalf("error %v, %d request ids, delay %v; want success with one id after 3s to 6s", err, len(s.ids), took)
			}
			delays[took] = true
		}
		if len(delays) == 1 {
			t.Error("the delay has no jitter")
		}
		for retryAfter, maxTries := range map[string]int{"1": 15, "": 1} {
			s, _, err := submit(1000, retryAfter)
			if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeTooMany || s.tries > maxTries {
				t.Errorf("Retry-After %q: %v after %d tries; want too_many after at most %d", retryAfter, err, s.tries, maxTries)
			}
		}
	})
}

func TestClient_RetriesRejectionThatOutlastedItsPatience(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &sheddingServer{rejections: 1, retryAfter: "1", hold: 2 * time.Second, ids: map[string]bool{}}
		c := client.New([]string{"c1"}, client.Options{HTTP: &http.Client{Transport: s}})
		if _, err := c.Submit(t.Context(), "name: job"); err != nil {
			t.Errorf("Submit() = %v, want success at the second try", err)
		}
	})
}
