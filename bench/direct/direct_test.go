package direct_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/bench/direct"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// pair is a server and its client.
type pair struct {
	*direct.Client
	server *httptest.Server
	dials  atomic.Int64
}

func newPair(t *testing.T, conns int, timeout time.Duration, h http.HandlerFunc) *pair {
	t.Helper()
	p := &pair{server: httptest.NewServer(h)}
	p.Client = direct.New(direct.Config{Conns: conns, Timeout: timeout, Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		p.dials.Add(1)
		return new(net.Dialer).DialContext(ctx, network, addr)
	}})
	t.Cleanup(func() {
		p.CloseIdle(0)
		p.server.Close()
	})
	return p
}

// post returns the body of the response.
func (p *pair) post(ctx context.Context, path, body string) (text string, err error) {
	q := direct.Request{Method: http.MethodPost, Host: p.server.Listener.Addr().String(), Path: path, Body: []byte(body)}
	err = p.Do(ctx, q, func(r *http.Response) error {
		all, err := io.ReadAll(r.Body)
		text = string(all)
		return err
	})
	return text, err
}

// echo responds with the request's body. The paths /close, /abort, /half and /hang simulate server faults.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	switch r.URL.Path {
	case "/close":
		w.Header().Set("Connection", "close")
	case "/abort":
		panic(http.ErrAbortHandler)
	case "/half":
		w.Header().Set("Content-Length", "100")
	case "/hang":
		<-r.Context().Done()
	}
	_, _ = w.Write(body)
}

func TestClient_ReusesConnections(t *testing.T) {
	p := newPair(t, 3, time.Minute, echo)
	var all sync.WaitGroup
	for k := range 40 {
		all.Go(func() {
			body := strings.Repeat(string(rune('A'+k)), k*k*k) // vary the size, so that long responses use chunked encoding
			for range 5 {
				if got, err := p.post(t.Context(), "/", body); got != body || err != nil {
					t.Errorf("request %d: %d bytes of %d, %v", k, len(got), len(body), err)
				}
			}
		})
	}
	all.Wait()
	if n := p.dials.Load(); n > 3 {
		t.Errorf("%d connections, want at most 3", n)
	}
}

func TestClient_ReplacesClosedConnection(t *testing.T) {
	p := newPair(t, 1, time.Minute, echo)
	for _, c := range []struct {
		name   string
		before func()
		path   string
		dials  int64
		fails  bool
	}{
		{name: "the first", path: "/", dials: 1},
		{name: "kept", before: func() { p.CloseIdle(time.Hour) }, path: "/"},
		{name: "closed here", before: func() { p.CloseIdle(0) }, path: "/", dials: 1},
		{name: "closed there", before: p.server.CloseClientConnections, path: "/", dials: 1},
		{name: "the last of a connection", path: "/close"},
		{name: "no response on a new one", path: "/abort", dials: 1, fails: true},
		{name: "after that", path: "/", dials: 1},
		{name: "no response twice", path: "/abort", dials: 1, fails: true},
		{name: "after that, again", path: "/", dials: 1},
		{name: "half a response", path: "/half", fails: true},
		{name: "no server", before: p.server.Close, path: "/", dials: 1, fails: true},
	} {
		if c.before != nil {
			c.before()
		}
		got, err := p.post(t.Context(), c.path, c.name)
		if dials := p.dials.Swap(0); dials != c.dials || (err != nil) != c.fails || err == nil && got != c.name {
			t.Errorf("%s: %q, %v, after %d new connections", c.name, got, err, dials)
		}
	}
}

// A late response to an abandoned request must not be mistaken for the response to the next request.
func TestClient_AbortsRequestOnCancelOrTimeout(t *testing.T) {
	arrived := make(chan struct{})
	p := newPair(t, 1, time.Minute, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/hang" {
			close(arrived)
		}
		echo(w, r)
	})
	gone := errors.New("the caller has gone")
	ctx, cancel := context.WithCancelCause(t.Context())
	ended := make(chan error)
	go func() {
		_, err := p.post(ctx, "/hang", "first")
		ended <- err
	}()
	<-arrived
	short, stop := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer stop()
	if _, err := p.post(short, "/", "waits for the connection"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("without a connection: %v", err)
	}
	if cancel(gone); !errors.Is(<-ended, gone) {
		t.Error("the error is not the context's cause")
	}
	if got, err := p.post(t.Context(), "/", "second"); got != "second" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := newPair(t, 1, 50*time.Millisecond, echo).post(t.Context(), "/hang", ""); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("after the time-out: %v", err)
	}
}
