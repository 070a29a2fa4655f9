package client

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/sleep"
)

// never is a delay that outlasts every test.
const never = time.Hour

// line simulates the way to a coordinator.
type line struct {
	probeDelay time.Duration // time until a probe's response
	movesFor   time.Duration // how long the peer acknowledges a request's bytes
	rate       uint64        // bytes per second meanwhile
	takes      time.Duration // time until a request's response
	body       io.Reader     // the response body; nil means empty
	requests   int
}

// lineConn is the connection of one request on a line.
type lineConn struct {
	net.Conn
	line  *line
	began time.Time
}

// lines is a transport with a line for each host.
type lines map[string]*line

func (all lines) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	l := all[r.URL.Host]
	response := httptest.NewRecorder().Result()
	delay := l.probeDelay
	if r.URL.Path != "/v1/status" {
		l.requests++
		delay = l.takes
		httptrace.ContextClientTrace(ctx).GotConn(httptrace.GotConnInfo{Conn: &lineConn{line: l, began: time.Now()}})
		if l.body != nil {
			response.Body = io.NopCloser(&slowReader{l.body, ctx.Err})
		}
	}
	if !sleep.For(ctx, delay) {
		return nil, ctx.Err()
	}
	return response, nil
}

// slowReader returns a byte every 300 ms until its request is cancelled.
type slowReader struct {
	io.Reader
	cancelled func() error
}

func (r *slowReader) Read(p []byte) (int, error) {
	<-time.After(300 * time.Millisecond)
	if err := r.cancelled(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p[:1])
}

func (all lines) newClient() *Client {
	addrs := []string{"c1", "c2"}[:len(all)]
	c := New(addrs, Options{HTTP: &http.Client{Transport: all}, OnSilent: func(string) {}})
	c.socketBytes = func(conn net.Conn) uint64 {
		l := conn.(*lineConn)
		const earlierRequests = 1 << 20
		return earlierRequests + uint64(min(time.Since(l.began), l.line.movesFor).Seconds()*float64(l.line.rate))
	}
	return c
}

func TestGuard_TellsSlowLineFromFrozenCoordinator(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for name, test := range map[string]struct {
		lines    lines
		requests int           // to c1
		within   time.Duration // simulated time
		fails    bool
	}{
		"acknowledgements prove life": {
			lines: lines{"c1": {probeDelay: never, movesFor: 100 * s, rate: 100, takes: 100 * s}, "c2": {}}, requests: 1, within: 100 * s,
		},
		"an upload waits in a tunnel": {
			lines: lines{"c1": {probeDelay: 8 * s, movesFor: s / 4, rate: 1e7, takes: 9 * s}}, requests: 1, within: 9 * s,
		},
		"all coordinators are behind the tunnel": {
			lines:    lines{"c1": {probeDelay: 8 * s, movesFor: s / 4, rate: 1e7, takes: 9 * s}, "c2": {probeDelay: 8 * s, takes: never}},
			requests: 1, within: 9 * s,
		},
		"a retry waits longer": {
			lines: lines{"c1": {probeDelay: 3 * s / 2, takes: 3 * s}}, requests: 2, within: 5 * s,
		},
		"failover of a small request": {
			lines: lines{"c1": {probeDelay: never, movesFor: s / 100, rate: 1e5, takes: never}, "c2": {}}, requests: 1, within: 3 * s / 2,
		},
		"failover of an upload that only fills buffers": {
			lines: lines{"c1": {probeDelay: never, movesFor: s / 4, rate: 1e7, takes: never}, "c2": {}}, requests: 1, within: 5 * s / 2,
		},
		"failover in the middle of an upload": {
			lines: lines{"c1": {probeDelay: never, movesFor: 30 * s, rate: 1e5, takes: never}, "c2": {}}, requests: 1, within: 33 * s,
		},
		"the only coordinator freezes": {
			lines: lines{"c1": {probeDelay: never, movesFor: s / 4, rate: 1e7, takes: never}}, requests: 2, within: time.Minute, fails: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				_, _, err := test.lines.newClient().Blobs().Put(t.Context(), strings.NewReader("events"))
				took := time.Since(start)
				first := test.lines["c1"]
				if (err != nil) != test.fails || first.requests != test.requests || took > test.within {
					t.Errorf("error %v after %d requests and %v; want %d requests within %v", err, first.requests, took, test.requests, test.within)
				}
				if first.takes != never && took < first.takes {
					t.Errorf("the request to c1 was cancelled after %v", took)
				}
			})
		})
	}
}

func TestGuard_KeepsSlowDownload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		want := strings.Repeat("score", 20)
		c := lines{"c1": {probeDelay: never, body: strings.NewReader(want)}, "c2": {}}.newClient()
		body, err := c.Scores(t.Context(), "job", "csv")
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(body)
		if err := errors.Join(err, body.Close()); err != nil || string(got) != want {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	})
}

func TestTransfer_CountsAcknowledgedBytesOfTLSSocket(t *testing.T) {
	t.Parallel()
	const size = 1 << 20
	measured := &transfer{socketBytes: socketBytes}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = w.Write(body)
	}))
	defer server.Close()
	req, err := http.NewRequestWithContext(measured.trace(t.Context()), http.MethodPut, server.URL, bytes.NewReader(make([]byte, size)))
	if err != nil {
		t.Fatal(err)
	}
	r, err := server.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.Copy(io.Discard, r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		t.Fatal(err)
	}
	got := measured.progress()
	if got < 2*size || got > 3*size {
		t.Errorf("progress is %d, want a little over %d", got, 2*size)
	}
	server.Client().CloseIdleConnections()
	if closed := measured.progress(); closed < got || closed > 3*size {
		t.Errorf("progress went from %d to %d when the socket was closed", got, closed)
	}
}

func TestSocketBytes_IgnoresSendBuffer(t *testing.T) {
	t.Parallel()
	frozen, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer frozen.Close() //nolint:errcheck // irrelevant to the test
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", frozen.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // irrelevant to the test
	written := 0
	for block := make([]byte, 1<<20); ; { // until the buffers are full
		if err := conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		n, err := conn.Write(block)
		written += n
		if written > 0 && err != nil {
			break
		}
	}
	if got := socketBytes(conn); got == 0 || got >= uint64(written) {
		t.Errorf("%d bytes have moved, want some but not all of the %d written bytes", got, written)
	}
}
