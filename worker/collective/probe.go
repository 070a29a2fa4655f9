package collective

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// A probe sends probeLen bytes to a hub, which then sends as many back.
const (
	probeLen = 512 << 10

	// ProbeTime is the time limit of a probe. A link must carry about 500 KB/s to pass.
	ProbeTime = 2 * time.Second
)

// Probe checks the link to the hub at addr on a new connection. It returns an error if the link is cut, or too slow to
// complete the probe within ProbeTime. A hub responds whether or not its worker is training, so the result does not
// depend on how fast a member computes. A hub of a release without probes closes the connection.
func Probe(ctx context.Context, dial Dial, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTime)
	defer cancel()
	request := make([]byte, headerLen+probeLen)
	sealFrame(request, &header{kind: kindProbe})
	if err := roundTrip(ctx, dial, addr, request, probeLen); err != nil {
		return fmt.Errorf("probe %s: %w", addr, err)
	}
	return nil
}

// Ping returns an error unless the hub at addr responds to a new connection within ProbeTime. Unlike Probe, it passes on
// a slow link and on an overloaded worker.
func Ping(ctx context.Context, dial Dial, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTime)
	defer cancel()
	request := sealFrame(make([]byte, headerLen), &header{kind: kindPing})
	err := roundTrip(ctx, dial, addr, request, 1)
	if errors.Is(err, io.EOF) { // a hub of a release without pings closes the connection
		return Probe(ctx, dial, addr)
	}
	if err != nil {
		return fmt.Errorf("ping %s: %w", addr, err)
	}
	return nil
}

// roundTrip sends a request on a new connection, and reads a response of the given length into the request's buffer.
func roundTrip(ctx context.Context, dial Dial, addr string, request []byte, responseLen int) error {
	conn, err := dial(ctx, addr)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	if _, err := conn.Write(request); err != nil {
		return err
	}
	_, err = io.ReadFull(conn, request[:responseLen])
	return err
}

// servePing responds to a ping with one byte. It ignores errors, because the other end reports them.
func servePing(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(ProbeTime))
	_, _ = conn.Write([]byte{0})
}

// serveProbe responds to a probe whose header has been read. It ignores errors, because the other end reports them.
func serveProbe(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(ProbeTime))
	b := make([]byte, probeLen)
	if _, err := io.ReadFull(conn, b); err == nil {
		_, _ = conn.Write(b)
	}
}
