//go:build !linux && !darwin

package client

// tcpBytes returns 0, because the TCP counters of this system are unknown.
func tcpBytes(int) uint64 { return 0 }
