package collective

import (
	"context"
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
	conn, err := dial(ctx, addr)
	if err != nil {
		return fmt.Errorf("probe %s: %w", addr, err)
	}
	defer closeConn(conn)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	b := make([]byte, headerLen+probeLen)
	sealFrame(b, &header{kind: kindProbe})
	if _, err := conn.Write(b); err != nil {
		return fmt.Errorf("probe %s: %w", addr, err)
	}
	if _, err := io.ReadFull(conn, b[:probeLen]); err != nil {
		return fmt.Errorf("probe %s: %w", addr, err)
	}
	return nil
}

// serveProbe responds to a probe whose header has been read. It ignores errors, because the other end reports them.
func serveProbe(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(ProbeTime))
	b := make([]byte, probeLen)
	if _, err := io.ReadFull(conn, b); err == nil {
		_, _ = conn.Write(b)
	}
}
