package admission

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"testing"

	"cohort/dataplane/support/poll"
)

// A queued request is dropped if its client disconnects. The request's body is unread, so net/http would not cancel the
// context.
func TestAdmit_DropsQueuedRequestOfClosedConnection(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(err)
	defer listener.Close() //nolint:errcheck // nothing was written
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
	must(err)
	server, err := listener.Accept()
	must(err)
	defer server.Close() //nolint:errcheck // nothing was written
	c := newController(1)
	ctx := c.ConnContext(t.Context(), tls.Server(server, nil))
	_, err = client.Write([]byte("body"))
	must(err)
	if hasClientGone(ctx) {
		t.Fatal("an open connection counts as closed")
	}
	must(client.Close())
	poll.Until(t, "the close", func() bool { return hasClientGone(ctx) })

	running, l := fill(t, c), c.limiters[Students]
	result := make(chan error, 1)
	go func() {
		_, _, err := c.Admit(ctx, Students, false)
		result <- err
	}()
	poll.Until(t, "the request to queue", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.queue.Len() == 1
	})
	Park(running)
	if err := <-result; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
