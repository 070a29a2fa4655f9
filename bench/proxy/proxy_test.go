package proxy_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/bench/proxy"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Timeouts for reads. patience is for data that should arrive, and quiet is for data that should not.
const (
	patience = time.Minute
	quiet    = 50 * time.Millisecond
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// echo starts an echo server and returns its address. The server sends "bye" when the client closes its side.
func echo(t *testing.T) string {
	t.Helper()
	l := listen(t)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close() //nolint:errcheck // tests
				if _, err := io.Copy(c, c); err == nil {
					_, _ = io.WriteString(c, "bye")
				}
			}()
		}
	}()
	return l.Addr().String()
}

// network returns a network with one proxy, for the node "b". Callers are named by their address: 127.0.0.1 is "a",
// 127.0.0.3 is "c", and so on.
func network(t *testing.T) (n *proxy.Network, addr string) {
	t.Helper()
	n = proxy.New()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	caller := func(from net.Addr) string {
		return string(rune('a' + from.(*net.TCPAddr).IP.To4()[3] - 1))
	}
	l := listen(t)
	n.Serve(l, "b", echo(t), caller)
	return n, l.Addr().String()
}

// dial connects from 127.0.0.x.
func dial(x byte, addr string) (net.Conn, error) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, x)}, Timeout: patience}
	return d.DialContext(context.Background(), "tcp", addr)
}

func call(t *testing.T, x byte, addr string) *net.TCPConn {
	t.Helper()
	c, err := dial(x, addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c.(*net.TCPConn)
}

// say writes a word to c and waits for its echo, with the given timeout.
func say(t *testing.T, c net.Conn, word string, wait time.Duration) error {
	t.Helper()
	if _, err := io.WriteString(c, word); err != nil {
		return err
	}
	return hear(t, c, word, wait)
}

func hear(t *testing.T, c net.Conn, word string, wait time.Duration) error {
	t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(wait)); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, len(word))
	_, err := io.ReadFull(c, b)
	if err == nil && string(b) != word {
		t.Errorf("got %q, want %q", b, word)
	}
	return err
}

func TestSilentLink_HoldsDataUntilHealed(t *testing.T) {
	n, addr := network(t)
	cut, other := call(t, 1, addr), call(t, 3, addr)
	if err := say(t, cut, "one", patience); err != nil {
		t.Fatal(err)
	}
	n.Set("a", "b", proxy.Condition{Cut: proxy.Silent})
	if err := say(t, cut, "two", quiet); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("through a silent link: %v", err)
	}
	if err := say(t, other, "two", patience); err != nil {
		t.Errorf("another's link: %v", err)
	}
	n.Set("b", "a", proxy.Condition{})
	if err := hear(t, cut, "two", patience); err != nil {
		t.Errorf("after it is whole again: %v", err)
	}
}

func TestSilentLink_BlocksOnlyOneDirection(t *testing.T) {
	n, addr := network(t)
	c := call(t, 1, addr)
	n.SetOneWay("b", "a", proxy.Condition{Cut: proxy.Silent})
	if err := say(t, c, "one", quiet); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("an answer came through a silent link: %v", err)
	}
	n.SetOneWay("a", "b", proxy.Condition{Cut: proxy.Silent})
	n.SetOneWay("b", "a", proxy.Condition{})
	if err := hear(t, c, "one", patience); err != nil {
		t.Errorf("what the other end had received before: %v", err)
	}
	if err := say(t, c, "two", quiet); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a request went through a silent link: %v", err)
	}
}

func TestResetLink_ClosesOpenAndNewConnections(t *testing.T) {
	n, addr := network(t)
	open := call(t, 1, addr)
	if err := say(t, open, "one", patience); err != nil {
		t.Fatal(err)
	}
	n.Set("a", "b", proxy.Condition{Cut: proxy.Reset})
	if err := hear(t, open, "x", patience); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("an open connection: %v", err)
	}
	c, err := dial(1, addr)
	if err == nil { // the TCP handshake may complete before the proxy resets the connection
		err = hear(t, c, "x", patience)
		_ = c.Close()
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("a new connection: %v", err)
	}
	n.Set("a", "b", proxy.Condition{})
	if err := say(t, call(t, 1, addr), "two", patience); err != nil {
		t.Errorf("after it is whole again: %v", err)
	}
}

func TestDelay_AppliesPerDirectionAndDoesNotAccumulate(t *testing.T) {
	const delay, words = 20 * time.Millisecond, 50
	n, addr := network(t)
	c := call(t, 1, addr)
	n.Set("a", "b", proxy.Condition{Delay: delay})
	begin := time.Now()
	for range words {
		if _, err := io.WriteString(c, "word"); err != nil {
			t.Fatal(err)
		}
	}
	for range words {
		if err := hear(t, c, "word", patience); err != nil {
			t.Fatal(err)
		}
	}
	if took := time.Since(begin); took < 2*delay {
		t.Errorf("%v there and back, want %v at least", took, 2*delay)
	}
}

func TestSetRate_LimitsAllConnectionsOfASenderTogether(t *testing.T) {
	const size, rate = 50_000, 1_000_000
	n, addr := network(t)
	conns := []net.Conn{call(t, 1, addr), call(t, 1, addr)}
	n.SetRate("a", rate)
	begin, word := time.Now(), strings.Repeat("x", size)
	for _, c := range conns {
		if _, err := io.WriteString(c, word); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range conns {
		if err := hear(t, c, word, patience); err != nil {
			t.Fatal(err)
		}
	}
	if took, minimum := time.Since(begin), 2*size*time.Second/rate; took < minimum {
		t.Errorf("%v for what takes %v at least", took, minimum)
	}
}

func TestProxy_ForwardsCloseAfterPendingData(t *testing.T) {
	n, addr := network(t)
	c := call(t, 1, addr)
	n.Set("a", "b", proxy.Condition{Delay: 5 * time.Millisecond})
	if _, err := io.WriteString(c, "last words"); err != nil {
		t.Fatal(err)
	}
	if err := c.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if err := c.SetReadDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(c); err != nil || string(got) != "last wordsbye" {
		t.Errorf("got %q, %v", got, err)
	}
}
