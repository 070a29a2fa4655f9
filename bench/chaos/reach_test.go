package chaos

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/dataplane/support/sleep"
)

// reach is the HTTP transport of a test's clients. It uses plain HTTP until it is given a token, and TLS after that.
type reach struct {
	token  atomic.Pointer[string]
	plain  *http.Transport
	secure *http.Transport
}

func newReach() *reach {
	r := &reach{plain: &http.Transport{MaxIdleConnsPerHost: 64}}
	r.secure = &http.Transport{MaxIdleConnsPerHost: 64, DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		_, authority := access.ParseToken(*r.token.Load())
		return access.Dial(ctx, &net.Dialer{}, network, addr, authority)
	}}
	return r
}

// RoundTrip implements http.RoundTripper.
func (r *reach) RoundTrip(q *http.Request) (*http.Response, error) {
	token := r.token.Load()
	if token == nil {
		return r.plain.RoundTrip(q)
	}
	q = q.Clone(q.Context())
	q.URL.Scheme = "https"
	q.Header.Set("Authorization", "Bearer "+*token)
	return r.secure.RoundTrip(q)
}

// balancer acts as a load balancer. It tries the coordinators in turn until one of them serves the request.
type balancer struct {
	next  http.RoundTripper
	addrs []string
	count atomic.Uint32
}

const (
	balancerPatience = time.Minute // on a busy machine, an election can take a long time
	balancerPause    = 20 * time.Millisecond
)

// RoundTrip implements http.RoundTripper. It reads the whole response body, so that a truncated response is retried
// too.
func (b *balancer) RoundTrip(q *http.Request) (*http.Response, error) {
	begin := time.Now()
	for k := b.count.Add(1); ; k++ {
		try := q.Clone(q.Context())
		try.URL.Host = b.addrs[int(k)%len(b.addrs)]
		if q.GetBody != nil {
			try.Body, _ = q.GetBody() // never fails, because the body is a string
		}
		r, err := b.next.RoundTrip(try)
		if err == nil {
			var text []byte
			text, err = io.ReadAll(r.Body)
			r.Body.Close() //nolint:errcheck // read only
			r.Body = io.NopCloser(bytes.NewReader(text))
		}
		again := err != nil || r.StatusCode == http.StatusServiceUnavailable || r.StatusCode == http.StatusGatewayTimeout
		if !again || q.Context().Err() != nil || time.Since(begin) > balancerPatience {
			return r, err
		}
		sleep.For(q.Context(), balancerPause)
	}
}
