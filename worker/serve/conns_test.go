package serve_test

import (
	"errors"
	"io"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/simnet"
	"cohort/worker/serve"
)

// An unused connection must not delay the server's shutdown. By default, net/http would wait five seconds for it.
func TestClose_IsNotDelayedByUnusedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		l := network.Host("worker").Listen(80)
		server := serve.NewServer(l, l.Addr().String(), slog.New(slog.DiscardHandler))
		c, err := network.Host("gateway").Dial(t.Context(), "tcp", l.Addr().String())
		noError(t, err)
		defer c.Close() //nolint:errcheck // tests
		synctest.Wait() // wait until the server has accepted the connection
		begun := time.Now()
		noError(t, server.Close())
		if took := time.Since(begun); took > 100*time.Millisecond {
			t.Errorf("Close took %v, want at most 100ms", took)
		}
		noError(t, c.SetReadDeadline(time.Now().Add(time.Second)))
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("read from the unused connection: got %v, want EOF", err)
		}
	})
}
