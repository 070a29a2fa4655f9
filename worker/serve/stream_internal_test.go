package serve

import (
	"bufio"
	"context"
	"io"
	"net"
	"testing"
	"time"
)

func TestWatchGateway_CancelsOnlyOnDisconnect(t *testing.T) {
	for name, c := range map[string]struct {
		event func(gateway, replica net.Conn)
		want  error
	}{
		"disconnect":   {func(gateway, _ net.Conn) { _ = gateway.Close() }, context.Canceled},
		"next step":    {func(gateway, _ net.Conn) { _, _ = io.WriteString(gateway, "x") }, nil},
		"replica stop": {func(_, replica net.Conn) { _ = replica.SetReadDeadline(time.Now()) }, nil},
	} {
		gateway, replica := net.Pipe()
		ctx, cancel := context.WithCancel(t.Context())
		s := stream{in: bufio.NewReader(replica), cancel: cancel}
		s.watchGateway()
		c.event(gateway, replica)
		if <-s.watching; ctx.Err() != c.want { //nolint:errorlint // ctx.Err returns the value itself
			t.Errorf("%s: got %v, want %v", name, ctx.Err(), c.want)
		}
		cancel()
	}
}
