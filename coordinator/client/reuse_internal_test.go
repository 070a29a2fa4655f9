package client

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/simnet"
)

// Sequential requests reuse one connection, even if the response body is ignored. A TLS handshake costs more than most
// requests.
//
// Time is simulated, because net/http drops a connection whose writing goroutine reports 50 ms after the response.
func TestClient_ReusesConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		var conns atomic.Int32
		respond := func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"hash": "", "size": 3}` + "\n"))
		}
		count := func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				conns.Add(1)
			}
		}
		s := &httptest.Server{
			Listener: network.Host("c1").Listen(0),
			Config:   &http.Server{Handler: http.HandlerFunc(respond), ConnState: count, ReadHeaderTimeout: time.Minute},
		}
		s.Start()
		defer s.Close()
		c := New([]string{s.URL}, Options{})
		defer c.Close()
		c.http.Transport.(*http.Transport).DialContext = network.Host("user").Dial
		for range 10 {
			if _, _, err := c.Blobs(nil).Put(t.Context(), strings.NewReader("one")); err != nil {
				t.Fatal(err)
			}
			if err := c.Drain(t.Context(), "w1"); err != nil {
				t.Fatal(err)
			}
		}
		if n := conns.Load(); n != 1 {
			t.Errorf("20 requests took %d connections, want 1", n)
		}
	})
}
