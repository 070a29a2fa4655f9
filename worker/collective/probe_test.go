package collective

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// throttledConn writes at a limited rate, in bytes per second.
type throttledConn struct {
	net.Conn
	rate int
}

func (c throttledConn) Write(b []byte) (int, error) {
	delay(time.Duration(len(b)) * time.Second / time.Duration(c.rate))
	return c.Conn.Write(b)
}

func TestProbe_PassesOnlyOnAFastLink(t *testing.T) {
	for rate, want := range map[int]bool{100_000: false, 1_000_000: true} {
		synctest.Test(t, func(t *testing.T) {
			network := &pipeNetwork{}
			hub := NewHub(network.listen("a"), 0, discard())
			defer hub.Close() //nolint:errcheck // the test is over
			dial := func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := network.dial(ctx, addr)
				return throttledConn{conn, rate}, err
			}
			if err := Probe(t.Context(), dial, "a"); (err == nil) != want {
				t.Errorf("%d bytes per second: got error %v, want success: %t", rate, err, want)
			}
		})
	}
}

// serveWithoutPings accepts connections like a hub of a release that knows only probes.
func serveWithoutPings(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		if h, err := readFrame(conn, make([]byte, frameLen)); err == nil && h.kind == kindProbe {
			serveProbe(conn)
		}
		closeConn(conn)
	}
}

func TestPing_PassesIfTheHubResponds(t *testing.T) {
	serveHub := func(l net.Listener) { NewHub(l, 0, discard()) } // it ends with its listener
	for name, c := range map[string]struct {
		serve func(net.Listener)
		rate  int
		want  bool
	}{
		"a slow link":        {serve: serveHub, rate: 1000, want: true},
		"an earlier release": {serve: serveWithoutPings, rate: 1_000_000, want: true},
		"no response":        {serve: func(net.Listener) {}, rate: 1_000_000},
	} {
		synctest.Test(t, func(t *testing.T) {
			network := &pipeNetwork{}
			listener := network.listen("a")
			defer listener.Close() //nolint:errcheck // the test is over
			go c.serve(listener)
			dial := func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := network.dial(ctx, addr)
				return throttledConn{conn, c.rate}, err
			}
			err := Ping(t.Context(), dial, "a")
			if got := err == nil; got != c.want {
				t.Errorf("%s: got error %v, want success: %t", name, err, c.want)
			}
		})
	}
}
