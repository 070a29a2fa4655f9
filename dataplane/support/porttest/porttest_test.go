package porttest

import (
	"net"
	"net/netip"
	"testing"
)

func TestAddress_IsFreeAndReserved(t *testing.T) {
	t.Parallel()
	addr := Address(t)
	port := int(netip.MustParseAddrPort(addr).Port())
	if port < firstPort || port >= lastPort {
		t.Errorf("got port %d, want one from %d to %d", port, firstPort, lastPort)
	}
	if reserve(port) {
		t.Errorf("port %d was reserved twice", port)
	}
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
}
