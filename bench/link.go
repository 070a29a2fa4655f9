package bench

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/wire"
)

// link defines how members accept and open connections to each other.
type link struct {
	listen func(net.Listener) net.Listener
	dial   pki.DialFunc
}

// plainLink returns an unencrypted link. Each connection is limited to rate bytes per second in each direction. 0 means
// unlimited.
func plainLink(rate float64) link {
	if rate == 0 {
		return link{func(l net.Listener) net.Listener { return l }, new(net.Dialer).DialContext}
	}
	return link{
		listen: func(l net.Listener) net.Listener { return pacedListener{l, rate} },
		dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return &pacedConn{Conn: c, rate: rate}, nil
		},
	}
}

// withTLS returns the link wrapped in the TLS that workers use between each other.
func (k link) withTLS() (link, error) {
	authority, err := pki.NewAuthority(time.Now(), nil)
	if err != nil {
		return k, err
	}
	c, err := pki.Open("", nil, wire.RoleWorker, "bench", []string{"127.0.0.1"}, slog.New(slog.DiscardHandler))
	if err != nil {
		return k, err
	}
	q, key, err := c.Request()
	if err != nil {
		return k, err
	}
	cert, err := pki.Issue(authority, q, time.Now())
	if err != nil {
		return k, err
	}
	return link{
		listen: func(l net.Listener) net.Listener { return pki.Listen(k.listen(l), c.Server(wire.RoleWorker), false) },
		dial:   c.Dialer(k.dial, false, wire.RoleWorker),
	}, c.Accept(key, wire.CertificateReply{Cert: cert, Authorities: pki.Public([]wire.Authority{authority}, time.Now())})
}

// pacedConn is a connection with a simulated bandwidth limit. As on a real network, a write blocks only when the send
// buffer is full.
type pacedConn struct {
	net.Conn
	rate float64 // bytes per second

	mu   sync.Mutex // guards sent
	sent time.Time  // when the transmission of the buffered bytes will end
}

// pacedBuffer is the size of the simulated send buffer in bytes.
const pacedBuffer = 256 << 10

func (p *pacedConn) Write(b []byte) (int, error) {
	n, err := p.Conn.Write(b)
	p.mu.Lock()
	if now := time.Now(); p.sent.Before(now) {
		p.sent = now
	}
	p.sent = p.sent.Add(p.duration(n))
	wait := time.Until(p.sent) - p.duration(pacedBuffer)
	p.mu.Unlock()
	time.Sleep(wait) //nolint:forbidigo // simulates the transmission time
	return n, err
}

// duration returns the transmission time of n bytes.
func (p *pacedConn) duration(n int) time.Duration {
	return time.Duration(float64(n) / p.rate * float64(time.Second))
}

// pacedListener limits the bandwidth of each connection that it accepts.
type pacedListener struct {
	net.Listener
	rate float64
}

func (l pacedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &pacedConn{Conn: c, rate: l.rate}, nil
}
