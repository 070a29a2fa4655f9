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

// link is how members listen to each other and connect.
type link struct {
	listen func(net.Listener) net.Listener
	dial   pki.DialFunc
}

// plainLink returns a link without protection. Each of its connections carries so many bytes a second
// each way; 0: as many as the machine can.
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
			return &paced{Conn: c, rate: rate}, nil
		},
	}
}

// protect returns the link with the TLS that workers speak to each other.
func (k link) protect() (link, error) {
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

// paced is a connection over a network of a certain speed. As with a real one, what is written waits in
// a buffer for its turn, and the writer goes on until the buffer is full.
type paced struct {
	net.Conn
	rate float64 // bytes a second

	mu   sync.Mutex // guards below
	sent time.Time  // when all that was written will have left
}

// pacedBuffer is how many bytes may wait to leave.
const pacedBuffer = 256 << 10

func (p *paced) Write(b []byte) (int, error) {
	n, err := p.Conn.Write(b)
	p.mu.Lock()
	if now := time.Now(); p.sent.Before(now) {
		p.sent = now
	}
	p.sent = p.sent.Add(p.duration(n))
	wait := time.Until(p.sent) - p.duration(pacedBuffer)
	p.mu.Unlock()
	time.Sleep(wait) //nolint:forbidigo // so long the network takes
	return n, err
}

// duration returns how long n bytes take to leave.
func (p *paced) duration(n int) time.Duration {
	return time.Duration(float64(n) / p.rate * float64(time.Second))
}

// pacedListener makes each connection that it accepts a paced one.
type pacedListener struct {
	net.Listener
	rate float64
}

func (l pacedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &paced{Conn: c, rate: l.rate}, nil
}
