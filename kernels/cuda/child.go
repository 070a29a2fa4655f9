package cuda

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

// childWord is the first argument of a child that Start has started. The fields of Options follow.
const childWord = "__gpu"

// stagingBytes is the size of the memory through which data go between parent and child.
const stagingBytes = 16 << 20

type operation byte

// The operations. Those from opAlloc on get a reply.
const (
	opFree operation = iota
	opFill
	opWrite
	opLaunch
	opAlloc
	opRead   // to the start of the staging memory
	opLimits // likewise
	opBusy
	opSync // does nothing
)

// request is a call of a Device. Both processes are the same program, so requests and replies are sent as they lie in
// memory.
type request struct {
	op                      operation
	value                   byte
	at                      Pointer
	offset, bytes           int // of the data in the staging memory; of opAlloc and opFill, bytes on the device
	name                    int // length of the kernel's name, which follows the data
	blocks, threads, shared int
}

// reply answers a request. If it has failed, the first value bytes of the staging memory say why.
type reply struct {
	value        int64
	failed, lost bool
}

func bytesOfOne[T any](v *T) []byte { return bytesOf(unsafe.Slice(v, 1)) }

// IsChild reports whether a program's arguments, of which the first is its name, say that Start has started it.
func IsChild(args []string) bool { return len(args) == 6 && args[1] == childWord }

// ChildMain is the main function of a process of which IsChild is true. The process must exit at once, with the code
// that it returns.
func ChildMain(args []string) int { return runChild(args, openGPU) }

func runChild(args []string, open func(Options) (Device, error)) int {
	// Ctrl-C and a service manager signal all processes, but the parent needs the GPU to save its work.
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
	ended := make(chan error, 2)
	go func() { ended <- serveParent(args, open) }()
	go func() { // the parent's end is noticed while a call hangs in the driver, too
		_, _ = io.Copy(io.Discard, os.Stdin)
		ended <- errors.New("the parent has ended")
	}()
	if err := <-ended; err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// pinner is a Device that can copy asynchronously from the staging memory.
type pinner interface {
	// pin makes each Write from memory return before the device has read it.
	pin(memory []byte)
	// finishWrites returns when the device has read all that was written.
	finishWrites() error
}

// server carries out a parent's requests.
type server struct {
	device  Device
	staging []byte
	// failed is the error of a call that had no reply, or of opening. The parent went on as if that had worked, so every
	// further call fails.
	failed error
}

// serveParent opens a device and answers requests until there are no more. File 3 is the staging memory, 4 has requests
// and 5 takes replies.
func serveParent(args []string, open func(Options) (Device, error)) error {
	ordinal, badOrdinal := strconv.Atoi(args[2])
	share, badShare := strconv.ParseFloat(args[3], 64)
	memory := os.NewFile(3, "memory")
	staging, err := mapFile(memory, stagingBytes)
	if err := errors.Join(badOrdinal, badShare, err, memory.Close()); err != nil {
		return fmt.Errorf("%s can be started only by a worker: %w", childWord, err)
	}
	s := server{staging: staging}
	if s.device, s.failed = open(Options{ordinal, share, args[4], args[5]}); s.failed == nil {
		defer s.device.Close() //nolint:errcheck // it fails after a fault, and the process ends anyway
	}
	if d, ok := s.device.(pinner); ok {
		d.pin(staging)
	}
	requests, replies := bufio.NewReader(os.NewFile(4, "requests")), os.NewFile(5, "replies")
	for r := new(request); ; {
		if _, err := io.ReadFull(requests, bytesOfOne(r)); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		value, err := s.apply(r)
		if r.op < opAlloc {
			s.failed = err
			continue
		}
		if d, ok := s.device.(pinner); ok && s.failed == nil { // after a reply, the parent overwrites the staging memory
			s.failed = d.finishWrites()
			err = cmp.Or(err, s.failed)
		}
		answer := reply{value: value}
		if err != nil {
			answer = reply{int64(copy(staging, err.Error())), true, errors.Is(err, ErrLost)}
		}
		if _, err := replies.Write(bytesOfOne(&answer)); err != nil {
			return err
		}
	}
}

func (s *server) apply(r *request) (int64, error) {
	if s.failed != nil {
		return 0, s.failed
	}
	switch d := s.device; r.op {
	case opFree:
		return 0, d.Free(r.at)
	case opFill:
		return 0, d.Fill(r.at, r.value, r.bytes)
	case opWrite:
		return 0, d.Write(r.at, s.staging[r.offset:][:r.bytes])
	case opLaunch:
		data := s.staging[r.offset:]
		return 0, d.Launch(string(data[r.bytes:][:r.name]), r.blocks, r.threads, r.shared, data[:r.bytes])
	case opAlloc:
		at, err := d.Alloc(r.bytes)
		return int64(at), err
	case opRead:
		return 0, d.Read(s.staging[:r.bytes], r.at)
	case opLimits: // the first request, so no write is in progress
		copy(s.staging, bytesOf([]Limits{d.Limits()}))
	case opBusy:
		if d, ok := d.(interface{ Busy() time.Duration }); ok {
			return int64(d.Busy()), nil
		}
	case opSync:
	}
	return 0, nil
}
