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

// readBuffer is how many bytes one system call may read: all of most responses.
const readBuffer = 16 << 10

// Config has what a Client needs.
type Config struct {
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	Conns   int           // most connections to a server; further requests wait for one of them
	Timeout time.Duration // of a request, with that wait
}

// Request is a request in JSON.
type Request struct {
	Method string
	Host   string // HOST:PORT
	Path   string // as it is sent: escaped, and with the query
	Body   []byte
}

// Client sends requests over connections that it keeps. Its methods may be called from any goroutine.
type Client struct {
	config Config

	mu      sync.Mutex         // guards below, and requests and idle of each server
	servers map[string]*server // by HOST:PORT
}

// server has the connections to one address.
type server struct {
	slots    chan struct{} // has an element for each request that uses a connection
	requests int           // that use one or wait for one
	idle     []*conn       // the one that was used last is last
}

// conn is a connection to a server.
type conn struct {
	net.Conn
	in   *bufio.Reader
	out  *bufio.Writer
	used time.Time // when its last request began
}

// New returns a Client without connections. The caller calls CloseIdle now and then, and at the end.
func New(c Config) *Client { return &Client{config: c, servers: map[string]*server{}} }

// Do sends a request and calls read with the response, whose body read must read to its end unless it fails. Do returns the error
// of read, of Dial or of the connection, the cause of ctx, or context.DeadlineExceeded after the time-out.
//
// Nobody notices that a server has closed an idle connection until it is used. So a request that gets no response on such a
// one is sent once more, on a new one.
func (c *Client) Do(ctx context.Context, q Request, read func(*http.Response) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s, start := c.beginRequest(q.Host), time.Now()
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
		on.used = start
		stop := context.AfterFunc(ctx, func() { _ = on.Close() }) // that ends the wait for it
		reply, err := on.send(q, deadline)                        //nolint:bodyclose // it is read to its end, or the connection is closed
		if err == nil {
			err = read(reply)
		}
		if stop() && err == nil && !reply.Close {
			c.putIdle(s, on)
			return nil
		}
		_ = on.Close() // nothing more is expected of it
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
	_, _ = fmt.Fprintf(c.out, header, q.Method, q.Path, q.Host, len(q.Body)) // Flush returns the errors of both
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

// beginRequest returns the server at an address, which CloseIdle does not forget until endRequest.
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

// takeIdle returns the connection that was used last; nil if all are in use.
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

// CloseIdle closes the connections that have not been used for a time; with 0, all that are not in use.
func (c *Client) CloseIdle(unused time.Duration) {
	var old []*conn
	c.mu.Lock()
	for host, s := range c.servers {
		s.idle = slices.DeleteFunc(s.idle, func(idle *conn) bool {
			isOld := time.Since(idle.used) >= unused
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
		_ = idle.Close() // nothing is on its way
	}
}
