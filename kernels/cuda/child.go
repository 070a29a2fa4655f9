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

// childArg is the first argument of a child process launched by Start. The fields of Options follow it.
const childArg = "__gpu"

// stagingBytes is the size of the shared memory through which parent and child exchange data.
const stagingBytes = 16 << 20

// requestBufferBytes is the size of the buffers at both ends of the request pipe. It is a pipe's default capacity on
// Linux, and holds about 900 requests.
const requestBufferBytes = 64 << 10

type operation byte

// The operations that a parent can request. The child replies to opAlloc and to the operations declared after it.
const (
	opFree operation = iota
	opFill
	opWrite
	opLaunch
	opAlloc
	opRead   // returns its data at the start of the staging memory
	opLimits // returns its data at the start of the staging memory
	opBusy
	opSync // only waits for the earlier requests
)

// request encodes a call to a Device method. Both processes run the same program, so requests and replies are sent as
// raw memory.
type request struct {
	op                      operation
	value                   byte
	at                      Pointer
	offset, bytes           int // location of the data in the staging memory; for opAlloc and opFill, bytes is the size on the device
	name                    int // length of the kernel's name, which follows the data
	blocks, threads, shared int
}

// reply is the response to a request. If failed is set, the error text is in the staging memory and value is its
// length.
type reply struct {
	value        int64
	failed, lost bool
}

func bytesOfOne[T any](v *T) []byte { return bytesOf(unsafe.Slice(v, 1)) }

// IsChild reports whether args, as in os.Args, belong to a child process launched by Start.
func IsChild(args []string) bool { return len(args) == 6 && args[1] == childArg }

// ChildMain is the main function of a process for which IsChild is true. The process must then exit immediately with
// the returned code.
func ChildMain(args []string) int { return runChild(args, openGPU) }

func runChild(args []string, open func(Options) (Device, error)) int {
	// Ctrl-C and service managers signal the whole process group, but the parent still needs the GPU to save its work.
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
	ended := make(chan error, 2)
	go func() { ended <- serveParent(args, open) }()
	go func() { // detects the parent's exit even while a call hangs in the driver
		_, _ = io.Copy(io.Discard, os.Stdin)
		ended <- errors.New("the parent process has exited")
	}()
	if err := <-ended; err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// pinner is a Device that can copy asynchronously from the staging memory.
type pinner interface {
	// pin page-locks the memory. A Write from that memory is then asynchronous: it returns before the device has read
	// the data.
	pin(memory []byte)
	// finishWrites waits until all asynchronous writes have completed.
	finishWrites() error
}

// server carries out a parent's requests.
type server struct {
	device  Device
	staging []byte
	// failed is the error from opening the device, or from a request that gets no reply. The child cannot report such
	// an error at once, so it returns it for every later request.
	failed error
}

// serveParent opens a device and serves requests until EOF. File descriptor 3 is the staging memory, 4 carries requests
// and 5 carries replies.
func serveParent(args []string, open func(Options) (Device, error)) error {
	ordinal, badOrdinal := strconv.Atoi(args[2])
	share, badShare := strconv.ParseFloat(args[3], 64)
	memory := os.NewFile(3, "memory")
	staging, err := mapFile(memory, stagingBytes)
	if err := errors.Join(badOrdinal, badShare, err, memory.Close()); err != nil {
		return fmt.Errorf("%s can be started only by a worker: %w", childArg, err)
	}
	s := server{staging: staging}
	s.device, s.failed = open(Options{ordinal, share, args[4], args[5]})
	if s.failed == nil {
		defer s.device.Close() //nolint:errcheck // Close fails after a GPU fault, and the process is exiting anyway
	}
	if d, ok := s.device.(pinner); ok {
		d.pin(staging)
	}
	return s.serve(os.NewFile(4, "requests"), os.NewFile(5, "replies"))
}

// serve carries out the requests from a pipe until EOF.
func (s *server) serve(pipe io.Reader, replies io.Writer) error {
	requests := bufio.NewReaderSize(pipe, requestBufferBytes)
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
		if d, ok := s.device.(pinner); ok && s.failed == nil { // the parent may overwrite the staging memory once it has the reply
			s.failed = d.finishWrites()
			err = cmp.Or(err, s.failed)
		}
		answer := reply{value: value}
		if err != nil {
			answer = reply{int64(copy(s.staging, err.Error())), true, errors.Is(err, ErrLost)}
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
	case opLimits: // always the first request, so no write is in progress
		copy(s.staging, bytesOf([]Limits{d.Limits()}))
	case opBusy:
		if d, ok := d.(interface{ Busy() time.Duration }); ok {
			return int64(d.Busy()), nil
		}
	case opSync:
	}
	return 0, nil
}
