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
