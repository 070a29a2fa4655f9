package cuda

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"time"
)

// Options select a GPU and configure how it is opened.
type Options struct {
	Ordinal int
	// Share is the fraction of the device's memory to use, from 0 to 1. Limits.Memory is 90% of the free memory or 90%
	// of this fraction of the total, whichever is smaller. 0 means 1.
	Share float64
	Cache string // directory for compiled kernels; empty disables the cache
	// Module names the kernels to load when the device is opened: rektcuda.Module, or this package's kernels by
	// default. Other kernels are loaded at their first launch. The device reports cluster limits only with the default.
	Module string
}

// exitGrace is how long a child may keep running after its device is closed or its context is cancelled. A task that is
// told to stop must still read back its parameters, but a hung kernel must not block it forever.
const exitGrace = time.Minute

// process is a Device that forwards its calls to a child process (child.go). Requests and replies go through pipes, and
// their data goes through shared memory. Free, Fill, Write and Launch only queue a request. The child gets the queued
// requests in one write, at the next flush or with the next call that waits for a reply. That call reports their errors.
type process struct {
	cmd      *exec.Cmd
	stop     context.CancelFunc // starts the exitGrace timer, after which the child is killed
	stderr   headWriter
	requests *bufio.Writer
	replies  *os.File
	toChild  *os.File // the pipe underlying requests
	staging  []byte
	staged   int // bytes of staging that the child may not have read yet
	limits   Limits
	ended    error // non-nil once the child has been reaped
}

// Start opens a GPU in a child process, which exits when the device is closed or this process exits. After a GPU fault,
// or if the child is killed, calls return ErrLost, and calling Start again gives a working GPU. The program's main
// function, or TestMain, must call ChildMain if IsChild returns true.
func Start(ctx context.Context, o Options) (Device, error) {
	if err := checkOrdinal(o.Ordinal); err != nil {
		return nil, err
	}
	p, err := startProcess(ctx, o, exitGrace)
	if err != nil {
		return nil, err
	}
	return p, nil
}

func startProcess(ctx context.Context, o Options, grace time.Duration) (*process, error) {
	ctx, stop := context.WithCancel(ctx)
	// /proc/self/exe is the running program even if its file has been replaced.
	cmd := exec.CommandContext(ctx, "/proc/self/exe", childArg, strconv.Itoa(o.Ordinal), fmt.Sprint(o.Share), o.Cache, o.Module)
	p := &process{cmd: cmd, stop: stop}
	cmd.Args[0] = os.Args[0]
	cmd.Stderr = &p.stderr
	cmd.Cancel = nil
	cmd.WaitDelay = grace
	if err := p.spawn(); err != nil {
		p.release()
		return nil, fmt.Errorf("GPU %d: cannot start the GPU subprocess: %w", o.Ordinal, err)
	}
	if _, err := p.call(request{op: opLimits}); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	copy(bytesOfOne(&p.limits), p.staging)
	return p, nil
}

// spawn starts the child with the files that serveParent expects.
func (p *process) spawn() error {
	defer func() {
		for _, f := range p.cmd.ExtraFiles {
			_ = f.Close() // the child has its own copies of these files
		}
	}()
	memory, err := newMemoryFile(stagingBytes)
	if err != nil {
		return err
	}
	p.cmd.ExtraFiles = make([]*os.File, 3)
	files := p.cmd.ExtraFiles
	files[0] = memory
	if p.staging, err = mapFile(memory, stagingBytes); err != nil {
		return err
	}
	if files[1], p.toChild, err = os.Pipe(); err != nil {
		return err
	}
	if p.replies, files[2], err = os.Pipe(); err != nil {
		return err
	}
	p.requests = newRequestWriter(p.toChild)
	if _, err := p.cmd.StdinPipe(); err != nil { // the pipe stays open until Wait or our exit, so the child can detect that we are gone
		return err
	}
	return p.cmd.Start()
}

func newRequestWriter(pipe io.Writer) *bufio.Writer {
	return bufio.NewWriterSize(pipe, requestBufferBytes)
}

// release frees the parent's resources for a child that is not running.
func (p *process) release() {
	p.stop()
	// Either may be nil or already closed.
	_ = p.toChild.Close()
	_ = p.replies.Close()
	if p.staging != nil {
		unmapFile(p.staging)
		p.staging = nil
	}
}

// wait tells the child to exit and returns the result of Cmd.Wait.
func (p *process) wait() error {
	_ = p.toChild.Close() // the child sees EOF
	p.stop()
	err := p.cmd.Wait()
	p.release()
	return err
}

// reapChild reaps a child whose pipe has broken. It returns the error that this and all later calls report.
func (p *process) reapChild() error {
	_ = p.wait() // ProcessState, used below, says more than this error
	p.ended = fmt.Errorf("%w: its process has ended (%s)", ErrLost, p.cmd.ProcessState)
	if last := bytes.TrimSpace(p.stderr.head); len(last) > 0 {
		p.ended = fmt.Errorf("%w: %s", p.ended, last)
	}
	return p.ended
}

// Close stops the child. When it returns, the GPU's memory has been freed.
func (p *process) Close() error {
	if p.ended != nil {
		return nil //nolint:nilerr // the call that found the child dead has already reported it
	}
	p.ended = os.ErrClosed
	if err := p.wait(); err != nil {
		return fmt.Errorf("stop the GPU subprocess: %w", err)
	}
	return nil
}

// send queues a request. The child gets it with the next flush.
func (p *process) send(r request) error {
	if p.ended != nil {
		return p.ended
	}
	if _, err := p.requests.Write(append(p.requests.AvailableBuffer(), bytesOfOne(&r)...)); err != nil {
		return p.reapChild()
	}
	return nil
}

// flush implements flusher.
func (p *process) flush() error {
	if p.ended == nil && p.requests.Flush() != nil {
		return p.reapChild()
	}
	return p.ended
}

// call sends a request and waits for its reply. After that, the child has read all staged data.
func (p *process) call(r request) (int64, error) {
	if err := p.sendNow(r); err != nil {
		return 0, err
	}
	return p.awaitReply()
}

// sendNow sends a request together with all queued requests.
func (p *process) sendNow(r request) error {
	if err := p.send(r); err != nil {
		return err
	}
	return p.flush()
}

func (p *process) awaitReply() (int64, error) {
	var answer reply
	if _, err := io.ReadFull(p.replies, bytesOfOne(&answer)); err != nil {
		return 0, p.reapChild()
	}
	p.staged = 0
	if answer.failed {
		return 0, &childError{string(p.staging[:answer.value]), answer.lost}
	}
	return answer.value, nil
}

// sendWith queues a request with a payload of at most stagingBytes.
func (p *process) sendWith(r request, name string, data []byte) error {
	if p.ended != nil {
		return p.ended
	}
	if p.staged+len(name)+len(data) > stagingBytes {
		if _, err := p.call(request{op: opSync}); err != nil {
			return err
		}
	}
	r.offset = p.staged
	r.bytes = len(data)
	r.name = len(name)
	p.staged += copy(p.staging[p.staged:], data)
	p.staged += copy(p.staging[p.staged:], name)
	p.staged = min((p.staged+63)&^63, stagingBytes)
	return p.send(r)
}

func (p *process) Limits() Limits { return p.limits }

func (p *process) Alloc(n int) (Pointer, error) {
	at, err := p.call(request{op: opAlloc, bytes: n})
	return Pointer(at), err
}

func (p *process) Free(at Pointer) error { return p.send(request{op: opFree, at: at}) }

func (p *process) Fill(at Pointer, value byte, n int) error {
	return p.send(request{op: opFill, at: at, value: value, bytes: n})
}

func (p *process) Write(to Pointer, from []byte) error {
	for done := 0; done < len(from); done += stagingBytes {
		if err := p.sendWith(request{op: opWrite, at: to + Pointer(done)}, "", from[done:min(done+stagingBytes, len(from))]); err != nil {
			return err
		}
	}
	return nil
}

func (p *process) Read(to []byte, from Pointer) error {
	for done := 0; done < len(to); done += stagingBytes {
		n := min(len(to)-done, stagingBytes)
		if _, err := p.call(request{op: opRead, at: from + Pointer(done), bytes: n}); err != nil {
			return err
		}
		copy(to[done:], p.staging[:n])
	}
	return nil
}

// view implements viewer.
func (p *process) view(from Pointer, n int, meanwhile func()) ([]byte, error) {
	err := p.sendNow(request{op: opRead, at: from, bytes: n})
	meanwhile()
	if err != nil {
		return nil, err
	}
	if _, err := p.awaitReply(); err != nil {
		return nil, err
	}
	return p.staging[:n], nil
}

func (p *process) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	return p.sendWith(request{op: opLaunch, blocks: blocks, threads: threads, shared: shared}, kernel, args)
}

// Busy returns the GPU's compute time since the last call.
func (p *process) Busy() time.Duration {
	busy, _ := p.call(request{op: opBusy}) // ignore the error: the next call reports it too
	return time.Duration(busy)
}

// childError is an error returned by a call in the child.
type childError struct {
	text string
	lost bool
}

func (e *childError) Error() string        { return e.text }
func (e *childError) Is(target error) bool { return e.lost && target == ErrLost }

// headWriter keeps only the first bytes written to it.
type headWriter struct{ head []byte }

func (w *headWriter) Write(b []byte) (int, error) {
	const maxBytes = 500
	w.head = append(w.head, b[:min(len(b), maxBytes-len(w.head))]...)
	return len(b), nil
}
