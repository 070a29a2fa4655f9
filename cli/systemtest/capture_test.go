//go:build linux

package systemtest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// capture records all TCP and UDP traffic to and from one loopback address. Each direction of a connection is written
// to its own file.
type capture struct {
	socket int
	name   func(port uint16) string // returns the name of the coordinator's listener at a port, or "" for a worker's port
	create func(dir, name string) *os.File
	flows  map[flow]*recordedFlow
	ending atomic.Bool
	ended  chan struct{}
}

// flow is one direction of a connection, or the datagrams from one port to another.
type flow struct {
	protocol byte
	from, to netip.AddrPort
}

type recordedFlow struct {
	file *os.File
	next uint32 // TCP sequence number of the first byte that is not recorded yet
}

// captureBuffer is the socket buffer size. It holds several seconds of packets in case a busy machine stalls the
// reader.
const captureBuffer = 256 << 20

// startCapture starts recording the packets of an address. It returns os.ErrPermission if the process may not open
// packet sockets.
func startCapture(address netip.Addr, name func(port uint16) string, create func(dir, name string) *os.File) (*capture, error) {
	// A socket with protocol 0 receives nothing until it is bound, so no packet arrives before the filter is attached.
	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a packet socket: %w", err)
	}
	c := &capture{socket: socket, name: name, create: create, flows: map[flow]*recordedFlow{}, ended: make(chan struct{})}
	if err := c.bind(address); err != nil {
		return nil, errors.Join(fmt.Errorf("record packets: %w", err), unix.Close(socket))
	}
	go c.run()
	return c, nil
}

func (c *capture) bind(address netip.Addr) error {
	ip := binary.BigEndian.Uint32(address.AsSlice())
	program, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: 12, Size: 4}, // IPv4 source address
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: ip, SkipTrue: 2},
		bpf.LoadAbsolute{Off: 16, Size: 4}, // IPv4 destination address
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: ip, SkipTrue: 1},
		bpf.RetConstant{Val: 1 << 18},
		bpf.RetConstant{Val: 0},
	})
	if err != nil {
		return err
	}
	filter := make([]unix.SockFilter, len(program))
	for k, i := range program {
		filter[k] = unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K}
	}
	err = unix.SetsockoptSockFprog(c.socket, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	if err != nil {
		return err
	}
	if err := unix.SetsockoptInt(c.socket, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, captureBuffer); err != nil {
		return err
	}
	if err := unix.SetsockoptTimeval(c.socket, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Usec: 100_000}); err != nil {
		return err
	}
	const loopback = 1 // interface index, the same in every network namespace
	return unix.Bind(c.socket, &unix.SockaddrLinklayer{Protocol: binary.NativeEndian.Uint16([]byte{unix.ETH_P_IP >> 8, unix.ETH_P_IP & 255}), Ifindex: loopback})
}

// run records packets until the capture is closed and the socket is drained.
func (c *capture) run() {
	defer close(c.ended)
	packet := make([]byte, 1<<18)
	for {
		n, from, err := unix.Recvfrom(c.socket, packet, 0)
		if errors.Is(err, unix.EAGAIN) && c.ending.Load() {
			return
		}
		if at, ok := from.(*unix.SockaddrLinklayer); err == nil && ok && at.Pkttype != unix.PACKET_OUTGOING { // skip outgoing packets, because loopback reports each packet as both outgoing and incoming
			c.record(packet[:n])
		}
	}
}

// record appends an IPv4 packet's payload to the file of its flow.
func (c *capture) record(packet []byte) {
	header := int(packet[0]&15) * 4
	body := packet[header:binary.BigEndian.Uint16(packet[2:])]
	port := func(at int) uint16 { return binary.BigEndian.Uint16(body[at:]) }
	from, to := netip.AddrFrom4([4]byte(packet[12:])), netip.AddrFrom4([4]byte(packet[16:]))
	way := flow{packet[9], netip.AddrPortFrom(from, port(0)), netip.AddrPortFrom(to, port(2))}
	var data []byte
	var sequence uint32
	switch way.protocol {
	case unix.IPPROTO_TCP:
		data, sequence = body[body[12]>>4*4:], binary.BigEndian.Uint32(body[4:])
	case unix.IPPROTO_UDP:
		data = body[8:]
	}
	if len(data) == 0 {
		return
	}
	f := c.flows[way]
	if f == nil {
		f = &recordedFlow{c.create(filepath.Join("messages", cmp.Or(c.name(way.to.Port()), c.name(way.from.Port()), "worker")), way.to.String()), sequence}
		c.flows[way] = f
	}
	if way.protocol == unix.IPPROTO_TCP {
		again := int32(f.next - sequence) // number of retransmitted bytes
		data = data[min(max(int(again), 0), len(data)):]
		f.next += uint32(len(data))
	}
	_, _ = f.file.Write(data)
}

// close stops the capture once all packets are recorded. It returns an error if any packets were dropped.
func (c *capture) close() error {
	c.ending.Store(true)
	<-c.ended
	statistics, err := unix.GetsockoptTpacketStats(c.socket, unix.SOL_PACKET, unix.PACKET_STATISTICS)
	if err == nil && statistics.Drops > 0 {
		err = fmt.Errorf("%d of %d packets are not recorded", statistics.Drops, statistics.Packets)
	}
	for _, f := range c.flows {
		err = errors.Join(err, f.file.Close())
	}
	return errors.Join(err, unix.Close(c.socket))
}
