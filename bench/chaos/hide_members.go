package chaos

import (
	"bytes"
	"net"
)

// memberHider is a proxy's listener that hides wire.RenewReply.Coordinators. A worker that learned those addresses would bypass
// the proxies, and could not be partitioned.
type memberHider struct{ *net.TCPListener }

// Accept implements net.Listener.
func (l memberHider) Accept() (net.Conn, error) {
	conn, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	return memberHidingConn{conn}, nil
}

type memberHidingConn struct{ *net.TCPConn }

// Write renames the field without changing the response's length. The response is short, so it arrives in one call.
func (c memberHidingConn) Write(p []byte) (int, error) {
	return c.TCPConn.Write(bytes.ReplaceAll(p, []byte(`"coordinators":`), []byte(`"hidden_field":`)))
}
