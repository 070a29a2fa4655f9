package simnet

import (
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"time"
)

// stream is a TCP-like connection between two hosts. It has a pipe for each direction.
type stream struct {
	net    *Network
	a, b   string // names of the hosts
	once   sync.Once
	broken chan struct{} // closed by a cut
	pipes  [2]*pipe
}

// firstLocalPort is the base of the local ports of dialled streams: a host's first stream gets firstLocalPort+1.
const firstLocalPort = 40000

// pipeSize is how many bytes a pipe buffers before its writer has to wait.
const pipeSize = 64 << 10

// pipe carries bytes in one direction.
type pipe struct {
	mu          sync.Mutex // guards the fields below; no other lock is taken while it is held
	queue       []chunk
	size        int       // bytes in queue
	arrival     time.Time // arrival time of the last chunk; later chunks cannot overtake it
	writeClosed bool      // the writer has closed its end
	readClosed  bool      // the reader has closed its end
	changed     chan struct{}
}

// chunk is the data of one write. It becomes readable at its arrival time.
type chunk struct {
	data []byte
	at   time.Time
}

func newPipe() *pipe { return &pipe{changed: make(chan struct{})} }

// wake makes blocked readers and writers check the pipe again. The caller holds mu.
func (q *pipe) wake() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// open creates a stream from one host to a listener's address on another host. It returns the stream and its two ends.
func (n *Network) open(from, to *Host, listener string) (s *stream, dialled, accepted net.Conn) {
	s = &stream{net: n, a: from.Name, b: to.Name, broken: make(chan struct{}), pipes: [2]*pipe{newPipe(), newPipe()}}
	n.mu.Lock()
	from.dialled++
	local := net.JoinHostPort(from.IP, strconv.Itoa(firstLocalPort+from.dialled))
	n.streams[s] = true
	n.mu.Unlock()
	dialled = &conn{stream: s, in: s.pipes[0], out: s.pipes[1], local: addr(local), remote: addr(listener)}
	accepted = &conn{stream: s, in: s.pipes[1], out: s.pipes[0], local: addr(listener), remote: addr(local)}
	return s, dialled, accepted
}

func (s *stream) between(a, b string) bool { return sortedPair(s.a, s.b) == sortedPair(a, b) }

// reset breaks the stream for both ends.
func (s *stream) reset() { s.once.Do(func() { close(s.broken) }) }

// wakeAll makes all blocked readers and writers of the stream check it again.
func (s *stream) wakeAll() {
	for _, q := range s.pipes {
		q.mu.Lock()
		q.wake()
		q.mu.Unlock()
	}
}

// conn is one end of a stream.
type conn struct {
	*stream
	in, out       *pipe
	local, remote addr

	mu                          sync.Mutex // guards the fields below; no other lock is taken while it is held
	readDeadline, writeDeadline time.Time  // zero means no deadline
}

var _ net.Conn = (*conn)(nil)

// changeSignal returns a channel that is closed when the pipe changes. It must be called before the
// pipe is checked, so that no change is missed.
func (q *pipe) changeSignal() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.changed
}

// await waits until the pipe changes or the given time is reached. A zero time means no limit. It returns ErrReset if a
// cut breaks the stream.
func (c *conn) await(changed <-chan struct{}, until time.Time) error {
	var timer <-chan time.Time
	if !until.IsZero() {
		t := time.NewTimer(time.Until(until))
		defer t.Stop()
		timer = t.C
	}
	select {
	case <-changed:
	case <-timer:
	case <-c.broken:
		return ErrReset
	}
	return nil
}

// earlierTime returns the earlier of two times, ignoring a zero time.
func earlierTime(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

func hasExpired(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

// Read returns bytes that have arrived, or blocks until some do.
func (c *conn) Read(p []byte) (int, error) {
	for {
		changed := c.in.changeSignal()
		muted := c.net.muted(c.a, c.b)
		c.mu.Lock()
		deadline := c.readDeadline
		c.mu.Unlock()
		n, next, err := c.in.read(p, muted)
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
		if hasExpired(deadline) {
			return 0, os.ErrDeadlineExceeded
		}
		if err := c.await(changed, earlierTime(deadline, next)); err != nil {
			return 0, err
		}
	}
}

// read copies the bytes that have arrived to p. If there are none, next is the arrival time of the next chunk, or zero
// if no chunk is in flight.
func (q *pipe) read(p []byte, muted bool) (n int, next time.Time, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.readClosed:
		return 0, next, net.ErrClosed
	case muted:
		return 0, next, nil
	case len(q.queue) == 0 && q.writeClosed:
		return 0, next, io.EOF
	case len(q.queue) == 0:
		return 0, next, nil
	}
	head := &q.queue[0]
	if time.Now().Before(head.at) {
		return 0, head.at, nil
	}
	n = copy(p, head.data)
	head.data = head.data[n:]
	q.size -= n
	if len(head.data) == 0 {
		q.queue = q.queue[1:]
	}
	q.wake()
	return n, next, nil
}

// Write sends p. It blocks while the pipe is full.
func (c *conn) Write(p []byte) (int, error) {
	sent := 0
	for sent < len(p) {
		changed := c.out.changeSignal()
		delay, _, _ := c.net.drawDelivery(c.a, c.b)
		c.mu.Lock()
		deadline := c.writeDeadline
		c.mu.Unlock()
		select {
		case <-c.broken:
			return sent, ErrReset
		default:
		}
		if hasExpired(deadline) {
			return sent, os.ErrDeadlineExceeded
		}
		n, err := c.out.write(p[sent:], delay)
		sent += n
		if err != nil {
			return sent, err
		}
		if n == 0 {
			if err := c.await(changed, deadline); err != nil {
				return sent, err
			}
		}
	}
	return sent, nil
}

// write queues as much of p as fits, and returns the number of bytes queued.
func (q *pipe) write(p []byte, delay time.Duration) (n int, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.writeClosed:
		return 0, net.ErrClosed
	case q.readClosed:
		return 0, ErrReset
	}
	n = min(len(p), pipeSize-q.size)
	if n == 0 {
		return 0, nil
	}
	at := time.Now().Add(delay)
	if at.Before(q.arrival) {
		at = q.arrival
	}
	q.arrival = at
	q.queue = append(q.queue, chunk{append([]byte(nil), p[:n]...), at})
	q.size += n
	q.wake()
	return n, nil
}

// Close closes this end. The other end can still read what was sent before, and then gets io.EOF.
func (c *conn) Close() error {
	c.in.mu.Lock()
	c.in.readClosed = true
	c.in.wake()
	c.in.mu.Unlock()
	c.out.mu.Lock()
	c.out.writeClosed = true
	bothClosed := c.out.readClosed
	c.out.wake()
	c.out.mu.Unlock()
	if bothClosed {
		c.net.mu.Lock()
		delete(c.net.streams, c.stream)
		c.net.mu.Unlock()
	}
	return nil
}

// LocalAddr returns the address of this end.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr returns the address of the other end.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets the deadline of reads and writes.
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline sets the deadline for reads, including a read that is already blocked.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	c.readDeadline = t
	c.mu.Unlock()
	c.wakeAll()
	return nil
}

// SetWriteDeadline sets the deadline for writes, including a write that is already blocked.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	c.writeDeadline = t
	c.mu.Unlock()
	c.wakeAll()
	return nil
}
