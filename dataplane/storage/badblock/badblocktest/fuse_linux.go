package badblocktest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"cohort/dataplane/storage/badblock"
)

// Opcodes and sizes of the FUSE protocol; see fuse(4).
const (
	opGetAttr = 3
	opOpen    = 14
	opRead    = 15
	opInit    = 26

	requestHeaderSize  = 40
	responseHeaderSize = 16
)

// mountFile mounts a file system that consists of one file, until the test ends.
func mountFile(t *testing.T, path string, content []byte, block int) {
	t.Helper()
	device, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skipf("a bad block needs FUSE: %v", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=100000,user_id=%d,group_id=%d", device, unix.Getuid(), unix.Getgid())
	if err := unix.Mount("badblock", path, "fuse", 0, options); err != nil {
		t.Skipf("a bad block needs permission to mount: %v", errors.Join(err, unix.Close(device)))
	}
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		brokenFile{content, block}.serve(device)
	}()
	t.Cleanup(func() {
		if err := unix.Unmount(path, unix.MNT_FORCE|unix.MNT_DETACH); err != nil {
			t.Fatal(err)
		}
		<-stopped
		_ = unix.Close(device) // nothing is buffered
	})
	if err := declinePolling(path); err != nil {
		t.Fatal(err)
	}
}

// declinePolling makes the kernel learn that the file system supports neither poll nor flush. The Go runtime would
// otherwise trigger these requests from system calls during which the server's goroutine may be unable to run.
func declinePolling(path string) error {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	for {
		_, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		if !errors.Is(err, unix.EINTR) {
			return errors.Join(err, unix.Close(fd))
		}
	}
}

type brokenFile struct {
	content  []byte
	badBlock int
}

// serve responds to the kernel's requests until the file is unmounted.
func (f brokenFile) serve(device int) {
	request := make([]byte, 1<<16)
	for {
		_, err := unix.Read(device, request)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return
		}
		body, errno := f.respond(binary.NativeEndian.Uint32(request[4:]), request[requestHeaderSize:])
		response := binary.NativeEndian.AppendUint32(nil, uint32(responseHeaderSize+len(body)))
		response = binary.NativeEndian.AppendUint32(response, -uint32(errno))
		response = append(response, request[8:16]...)        // the request's ID
		_, _ = unix.Write(device, append(response, body...)) // fails if the request needs no response
	}
}

func (f brokenFile) respond(opcode uint32, arguments []byte) ([]byte, unix.Errno) {
	order := binary.NativeEndian
	switch opcode {
	case opInit:
		body := make([]byte, 24)
		order.PutUint32(body, 7)      // major version
		order.PutUint32(body[4:], 22) // minor version
		return body, 0
	case opGetAttr:
		body := make([]byte, 104)
		order.PutUint64(body[24:], uint64(len(f.content)))
		order.PutUint32(body[76:], unix.S_IFREG|0o600)
		order.PutUint32(body[80:], 1) // number of links
		return body, 0
	case opOpen:
		return make([]byte, 16), 0
	case opRead:
		start := int(order.Uint64(arguments[8:]))
		end := start + int(order.Uint32(arguments[16:]))
		if start < (f.badBlock+1)*badblock.Size && f.badBlock*badblock.Size < end {
			return nil, unix.EIO
		}
		return f.content[min(start, len(f.content)):min(end, len(f.content))], 0
	default:
		return nil, unix.ENOSYS
	}
}
