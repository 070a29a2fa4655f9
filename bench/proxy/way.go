package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// What a link holds at most of one way of a connection: enough for a delay of
// 50 ms at a gigabit a second.
const (
	chunkBytes = 64 << 10
	held       = 96
)

// way carries what one end of a connection sends to the other.
type way struct {
	from, to net.Conn
	link     *link
	sender   *sender // at from
	queue    chan chunk
}

// chunk is what one read gave.
type chunk struct {
	sent time.Time // when its last byte leaves the sender
	data []byte
}

func newWay(from, to net.Conn, l *link, s *sender) *way {
	return &way{from, to, l, s, make(chan chunk, held)}
}

// read queues what comes until the sender hangs up.
func (w *way) read(ctx context.Context) error {
	defer close(w.queue)
	for b := make([]byte, chunkBytes); ; {
		n, err := w.from.Read(b)
		if n > 0 {
			select {
			case w.queue <- chunk{w.sender.send(time.Now(), n), bytes.Clone(b[:n])}:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// write passes on what is queued when the link lets it, and then that the sender
// has hung up.
func (w *way) write(ctx context.Context) error {
	for c := range w.queue {
		if err := w.link.pass(ctx, c.sent); err != nil {
			return err
		}
		w.link.carried.Add(int64(len(c.data)))
		if _, err := w.to.Write(c.data); err != nil {
			return err
		}
	}
	if err := w.link.pass(ctx, time.Now()); err != nil { // not past a silent link
		return err
	}
	if t, ok := w.to.(*net.TCPConn); ok {
		return t.CloseWrite()
	}
	return nil
}
