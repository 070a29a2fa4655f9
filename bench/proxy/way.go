package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// Each direction of a connection buffers up to 96 chunks of 64 KiB. That is enough to sustain 1 Gbit/s with a delay of
// 50 ms.
const (
	chunkBytes = 64 << 10
	held       = 96
)

// forwarder forwards one direction of a connection.
type forwarder struct {
	from, to net.Conn
	link     *link
	sender   *sender // the sending node's bandwidth
	queue    chan chunk
}

// chunk is the data of one read.
type chunk struct {
	sent time.Time // when its last byte leaves the sender
	data []byte
}

func newForwarder(from, to net.Conn, l *link, s *sender) *forwarder {
	return &forwarder{from, to, l, s, make(chan chunk, held)}
}

// read queues incoming data until the sender closes its side.
func (w *forwarder) read(ctx context.Context) error {
	defer close(w.queue)
	for b := make([]byte, chunkBytes); ; {
		n, err := w.from.Read(b)
		if n > 0 {
			sent := w.link.bandwidth.send(w.sender.send(time.Now(), n), n)
			select {
			case w.queue <- chunk{sent, bytes.Clone(b[:n])}:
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

// write forwards the queued data, subject to the link's condition. At the end, it closes the receiver's side of the
// stream.
func (w *forwarder) write(ctx context.Context) error {
	for c := range w.queue {
		if err := w.link.awaitDelivery(ctx, c.sent); err != nil {
			return err
		}
		w.link.carried.Add(int64(len(c.data)))
		if _, err := w.to.Write(c.data); err != nil {
			return err
		}
	}
	if err := w.link.awaitDelivery(ctx, time.Now()); err != nil { // like data, the EOF must wait while the link is cut
		return err
	}
	if t, ok := w.to.(interface{ CloseWrite() error }); ok {
		return t.CloseWrite()
	}
	return nil
}
