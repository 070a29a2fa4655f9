// Package direct is the HTTP/1.1 client of the serving benchmark, for small, idempotent JSON requests. It performs all I/O
// in the caller's goroutine, whereas http.Transport uses two more. The benchmark counts the CPU time of its own clients, so
// they must be cheap.
package direct

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"
)

// readBuffer is the size of a connection's read buffer. Most responses fit, so they take one system call.
const readBuffer = 16 << 10

// Config configures a Client.
type Config struct {
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	Conns   int           // maximum connections per server; further requests wait for a free connection
	Timeout time.Duration // per request, including the wait for a connection
}

// Request is an HTTP request with a JSON body.
type Request struct {
	Method string
	Host   string // HOST:PORT
	Path   string // already escaped, including the query
	Body   []byte
}

// Client sends requests over persistent connections. It is safe for concurrent use.
type Client struct {
	config Config

	mu      sync.Mutex         // guards servers, and each server's requests and idle fields
	servers map[string]*server // by HOST:PORT
}

// server is the connection pool for one address.
type server struct {
	slots    chan struct{} // semaphore with one element per request that is using a connection
	requests int           // number of requests that are using or waiting for a connection
	idle     []*conn       // the most recently used connection is last
}

// conn is a connection to a server.
type conn struct {
	net.Conn
	in       *bufio.Reader
	out      *bufio.Writer
	lastUsed time.Time // when its last request began
}

// New returns a Client without connections. The caller must call CloseIdle periodically, and again after its last
// request.
func New(c Config) *Client { return &Client{config: c, servers: map[string]*server{}} }

// Do sends a request and passes the response to the read function, which must consume the whole body or return an
// error. Do returns any error from read, Dial or the connection. It returns the cause of ctx if ctx is done, and
// context.DeadlineExceeded after the timeout.
//
// The client notices that a server has closed an idle connection only when it uses that connection. A request that gets
// no response on a reused connection is therefore retried once on a new connection.
func (c *Client) Do(ctx context.Context, q Request, read func(*http.Response) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s := c.beginRequest(q.Host)
	start := time.Now()
	defer c.endRequest(s)
	deadline := start.Add(c.config.Timeout)
	if err := s.takeSlot(ctx, deadline); err != nil {
		return err
	}
	defer func() { <-s.slots }()
	for on := c.takeIdle(s); ; on = nil {
		reused := on != nil
		if !reused {
			var err error
			if on, err = c.connect(ctx, q.Host, deadline); err != nil {
				return err
			}
		}
		on.lastUsed = start
		stop := context.AfterFunc(ctx, func() { _ = on.Close() }) // unblocks the pending read or write
		reply, err := on.send(q, deadline)                        //nolint:bodyclose // read consumes the body, or the connection is closed
		if err == nil {
			err = read(reply)
		}
		if stop() && err == nil && !reply.Close {
			c.putIdle(s, on)
			return nil
		}
		_ = on.Close() // the connection is discarded
		switch {
		case err != nil && ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, os.ErrDeadlineExceeded):
			return context.DeadlineExceeded
		case reply != nil || !reused:
			return err
		}
	}
}

// send writes a request, and reads the header of its response.
func (c *conn) send(q Request, deadline time.Time) (*http.Response, error) {
	if err := c.SetDeadline(deadline); err != nil {
		return nil, err
	}
	const header = "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
	_, _ = fmt.Fprintf(c.out, header, q.Method, q.Path, q.Host, len(q.Body)) // Flush reports the errors of both writes
	_, _ = c.out.Write(q.Body)
	if err := c.out.Flush(); err != nil {
		return nil, err
	}
	return http.ReadResponse(c.in, nil)
}

// takeSlot waits until a request may use a connection to the server.
func (s *server) takeSlot(ctx context.Context, deadline time.Time) error {
	select {
	case s.slots <- struct{}{}:
		return nil // most requests need no timer
	default:
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	select {
	case s.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (c *Client) connect(ctx context.Context, host string, deadline time.Time) (*conn, error) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	made, err := c.config.Dial(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}
	return &conn{Conn: made, in: bufio.NewReaderSize(made, readBuffer), out: bufio.NewWriter(made)}, nil
}

// beginRequest returns the pool for an address. CloseIdle does not remove the pool until endRequest is called.
func (c *Client) beginRequest(host string) *server {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.servers[host]
	if s == nil {
		s = &server{slots: make(chan struct{}, c.config.Conns)}
		c.servers[host] = s
	}
	s.requests++
	return s
}

func (c *Client) endRequest(s *server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s.requests--
}

// takeIdle removes and returns the most recently used idle connection, or nil if there is none.
func (c *Client) takeIdle(s *server) (last *conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(s.idle); n > 0 {
		last = s.idle[n-1]
		s.idle = slices.Delete(s.idle, n-1, n)
	}
	return last
}

func (c *Client) putIdle(s *server, idle *conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s.idle = append(s.idle, idle)
}

// CloseIdle closes the idle connections that have been unused for at least the given duration. 0 closes all idle
// connections.
func (c *Client) CloseIdle(unused time.Duration) {
	var old []*conn
	c.mu.Lock()
	for host, s := range c.servers {
		s.idle = slices.DeleteFunc(s.idle, func(idle *conn) bool {
			isOld := time.Since(idle.lastUsed) >= unused
			if isOld {
				old = append(old, idle)
			}
			return isOld
		})
		if len(s.idle) == 0 && s.requests == 0 {
			delete(c.servers, host)
		}
	}
	c.mu.Unlock()
	for _, idle := range old {
		_ = idle.Close() // no request is in flight
	}
}
