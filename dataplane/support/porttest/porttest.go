// Package porttest reserves loopback ports for the servers that tests start.
package porttest

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"testing"
)

// The ports are below the ephemeral range, which starts at 32768 on Linux. Otherwise, any outgoing connection could take a port
// before its server listens on it.
const (
	firstPort = 20000
	lastPort  = 32000
	maxTries  = 1000
)

// reservations keeps the sockets that reserve ports open until the process exits.
var reservations sync.Map //nolint:gochecknoglobals // ports are reserved for the whole process

// Reserve returns n loopback addresses that are free for TCP and UDP. Until this process exits, no other call to
// Reserve returns them, even in another process.
func Reserve(n int) ([]string, error) {
	var found []string
	for tries := 0; len(found) < n; tries++ {
		if tries == maxTries {
			return nil, errors.New("find a free port: every port that was tried is in use")
		}
		if port := firstPort + 2*rand.IntN((lastPort-firstPort)/2); reserve(port) {
			found = append(found, address(port))
		}
	}
	return found, nil
}

// Address reserves one address for a test.
func Address(t testing.TB) string {
	t.Helper()
	found, err := Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	return found[0]
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// reserve claims an even port, and reports whether the claim succeeded and the port is free. A UDP socket on port+1
// acts as a lock that other processes can see.
func reserve(port int) bool {
	ctx := context.Background()
	config := net.ListenConfig{}
	claim, err := config.ListenPacket(ctx, "udp", address(port+1))
	if err != nil {
		return false
	}
	reservations.Store(port, claim)
	tcp, err := config.Listen(ctx, "tcp", address(port))
	if err != nil {
		return false
	}
	udp, err := config.ListenPacket(ctx, "udp", address(port))
	if err == nil {
		err = udp.Close()
	}
	return errors.Join(err, tcp.Close()) == nil
}
