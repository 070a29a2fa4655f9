package client_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cohort/coordinator/client"
)

// Sequential requests reuse one connection, even if the response body is ignored. A TLS handshake costs more than most
// requests.
func TestClient_ReusesConnection(t *testing.T) {
	t.Parallel()
	var conns atomic.Int32
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"hash": "", "size": 3}` + "\n"))
	}))
	s.Config.ConnState = func(_ net.Conn, is http.ConnState) {
		if is == http.StateNew {
			conns.Add(1)
		}
	}
	s.Start()
	defer s.Close()
	c := client.New([]string{s.URL}, client.Options{})
	defer c.Close()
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
}
