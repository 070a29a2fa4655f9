package overload

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	requestTimeout = 5 * time.Second // measured from the time at which a request was scheduled to be sent
	students       = 100_000         // students who send attempts
	knownStudents  = 1000            // students whose state is read; they have attempts before the measurement starts
	skills         = 100
)

// generator sends equal numbers of attempts and student reads. It writes to its connections directly, because
// http.Transport would need more CPU time for a request than the server needs to reject it.
type generator struct {
	addrs []string
	tls   *tls.Config // nil without TLS
	token string
	sent  atomic.Int64

	acknowledged atomic.Uint64 // attempts that must be stored
	uncertain    atomic.Uint64 // attempts that were neither acknowledged nor shed, so they may or may not be stored
}

// outcomes counts the responses to the requests of one phase.
type outcomes struct {
	mu                     sync.Mutex
	latencies              []time.Duration // latencies of the responses with status 200
	shed, timeouts, failed int
	unsent                 int // requests that got no connection in time
	dialled                atomic.Int64
	end                    time.Time // if set, later successes are not counted, because the load has stopped by then
	attempts               int       // attempts with status 200
}

func (t *outcomes) add(due time.Time, isAttempt bool, status int, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded), time.Since(due) > requestTimeout:
		t.timeouts++
	case err == nil && status == http.StatusOK && !t.end.IsZero() && time.Now().After(t.end):
	case err == nil && status == http.StatusOK:
		t.latencies = append(t.latencies, time.Since(due))
		if isAttempt {
			t.attempts++
		}
	case err == nil && status == http.StatusTooManyRequests:
		t.shed++
	default:
		t.failed++
	}
}

func (t *outcomes) addUnsent() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unsent++
}

func (t *outcomes) percentile(p int) time.Duration {
	if len(t.latencies) == 0 {
		return 0
	}
	slices.Sort(t.latencies)
	return t.latencies[(len(t.latencies)-1)*p/100]
}

// connection is a keep-alive HTTP/1.1 connection.
type connection struct {
	net.Conn
	reader  *bufio.Reader
	request []byte
}

// dial connects from a different loopback address than the nodes and probes use, to simulate an application on another
// host.
func (g *generator) dial(ctx context.Context, addr string) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	dial := dialer.DialContext
	if g.tls != nil {
		dial = (&tls.Dialer{NetDialer: dialer, Config: g.tls}).DialContext
	}
	conn, err := dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &connection{Conn: conn, reader: bufio.NewReader(conn)}, nil
}

// request is one try of a request.
type request struct {
	number int64     // determines the content, so that a retry sends the same attempt
	first  time.Time // when the first try was scheduled
	due    time.Time // when this try was scheduled
}

func (g *generator) newRequest(due time.Time) request {
	return request{number: g.sent.Add(1), first: due, due: due}
}

// send sends a request. It returns the response's status, and whether the connection can be used again.
func (g *generator) send(c *connection, r request, t *outcomes) (status int, reusable bool) {
	n := r.number
	student := n / 2 * 7919 % students
	header := "Host: cohort\r\n"
	if g.token != "" {
		header += "Authorization: Bearer " + g.token + "\r\n"
	}
	isAttempt := n%2 == 0
	if isAttempt {
		body := fmt.Sprintf(`{"id":"a%d","skill":%d,"correct":%t}`, n, n/2%skills, n%3 > 0)
		c.request = fmt.Appendf(c.request[:0], "POST /v1/students/s%d/attempts HTTP/1.1\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			student, header, len(body), body)
	} else {
		c.request = fmt.Appendf(c.request[:0], "GET /v1/students/s%d HTTP/1.1\r\n%s\r\n", student%knownStudents, header)
	}
	status, reusable, err := c.roundTrip(time.Now().Add(requestTimeout))
	t.add(r.due, isAttempt, status, err)
	switch {
	case !isAttempt || status == http.StatusTooManyRequests:
	case status == http.StatusOK || status == http.StatusAccepted:
		g.acknowledged.Add(1)
	default:
		g.uncertain.Add(1)
	}
	return status, reusable
}

func (c *connection) roundTrip(deadline time.Time) (status int, reusable bool, err error) {
	if err := c.SetDeadline(deadline); err != nil {
		return 0, false, err
	}
	if _, err := c.Write(c.request); err != nil {
		return 0, false, err
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return 0, false, err
	}
	_, err = io.Copy(io.Discard, response.Body)
	err = errors.Join(err, response.Body.Close())
	return response.StatusCode, err == nil && !response.Close, err
}

// closedLoop runs the given number of clients for d. Each client sends its next request as soon as it gets a response.
func (g *generator) closedLoop(ctx context.Context, clients int, d time.Duration) *outcomes {
	t, end := &outcomes{}, time.Now().Add(d)
	var all sync.WaitGroup
	for k := range clients {
		all.Go(func() {
			c, err := g.dial(ctx, g.addrs[k%len(g.addrs)])
			if err != nil {
				t.add(time.Now(), false, 0, err)
				return
			}
			defer c.Close() //nolint:errcheck // all responses are read
			for reusable := true; reusable && time.Now().Before(end); {
				_, reusable = g.send(c, g.newRequest(time.Now()), t)
			}
		})
	}
	all.Wait()
	return t
}
