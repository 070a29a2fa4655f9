package client

import "golang.org/x/sys/unix"

// tcpBytes implements socketBytes for a file descriptor. macOS does not count acknowledged bytes. Bytes that were sent
// for the first time stand in for them, because TCP sends at most one window beyond the last acknowledgement.
func tcpBytes(fd int) uint64 {
	info, err := unix.GetsockoptTCPConnectionInfo(fd, unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	if err != nil {
		return 0
	}
	return info.Txbytes - min(info.Txretransmitbytes, info.Txbytes) + info.Rxbytes
}
