package cuda

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"time"
)

// Options say which GPU is opened, and how.
type Options struct {
	Ordinal int
	// Share, from 0 to 1, bounds the device's memory: Limits.Memory is 90 % of what is free, but not more than 90 % of
	// this share of all. 0 means 1.
	Share float64
	Cache string // folder that keeps compiled kernels; empty: none
	// Module names the kernels that are loaded at once: rektcuda.Module, or by default those of this package. Other kernels are
	// loaded at their first launch. Only a device that is opened for this package reports clusters.
	Module string
}

// exitGrace is how long a child may go on after its device was closed, or its context has ended. A task that is told to
// stop still reads its parameters; a kernel that hangs must not keep it for ever.
const exitGrace = time.Minute

// process is a Device whose calls a child process carries out (child.go). Requests and replies go through pipes, their
// data through memory that both have mapped. Only Alloc and Read wait for a reply, which has the error of any call
// before them.
type process struct {
	cmd      *exec.Cmd
	stop     context.CancelFunc // the child is killed exitGrace later
	stderr   headWriter
	requests *bufio.Writer
	replies  *os.File
	toChild  *os.File // what requests writes to
	staging  []byte
	staged   int // bytes of staging that the child may not have read yet
	limits   Limits
	ended    error // not nil once the child has been waited for
}

// Start opens a GPU in a child process, which ends with the device or with this process. After a fault, or if the child
// is killed, calls return ErrLost, and another Start gives a GPU that works. The program's main function, or TestMain,
// must call ChildMain if IsChild says so.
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
	// This is the same program even if its file was replaced.
	cmd := exec.CommandContext(ctx, "/proc/self/exe", childWord, strconv.Itoa(o.Ordinal), fmt.Sprint(o.Share), o.Cache, o.Module)
	p := &process{cmd: cmd, stop: stop}
	cmd.Args[0], cmd.Stderr, cmd.Cancel, cmd.WaitDelay = os.Args[0], &p.stderr, nil, grace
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
			_ = f.Close() // the child has its own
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
	p.requests = bufio.NewWriter(p.toChild)
	if _, err := p.cmd.StdinPipe(); err != nil { // open until Wait, or until this process ends
		return err
	}
	return p.cmd.Start()
}

// release frees what the parent has for a child that does not run.
func (p *process) release() {
	p.stop()
	_, _ = p.toChild.Close(), p.replies.Close() // either may be closed, or nil
	if p.staging != nil {
		unmapFile(p.staging)
		p.staging = nil
	}
}

// wait has the child end, and returns what Wait says.
func (p *process) wait() error {
	_ = p.toChild.Close() // the end of requests
	p.stop()
	err := p.cmd.Wait()
	p.release()
	return err
}

// lose is for a child that does not answer. It returns the error of this and of every further call.
func (p *process) lose() error {
	_ = p.wait() // the state says more
	p.ended = fmt.Errorf("%w: its process has ended (%s)", ErrLost, p.cmd.ProcessState)
	if last := bytes.TrimSpace(p.stderr.head); len(last) > 0 {
		p.ended = fmt.Errorf("%w: %s", p.ended, last)
	}
	return p.ended
}

// Close ends the child. When it returns, the GPU's memory is free.
func (p *process) Close() error {
	if p.ended != nil {
		return nil //nolint:nilerr // the call that met the child's end has said so
	}
	p.ended = os.ErrClosed
	if err := p.wait(); err != nil {
		return fmt.Errorf("the GPU's process: %w", err)
	}
	return nil
}

// send queues a request. The child gets it with the next flush.
func (p *process) send(r request) error {
	if p.ended != nil {
		return p.ended
	}
	if _, err := p.requests.Write(append(p.requests.AvailableBuffer(), bytesOfOne(&r)...)); err != nil {
		return p.lose()
	}
	return nil
}

func (p *process) flush() error {
	if p.ended == nil && p.requests.Flush() != nil {
		return p.lose()
	}
	return p.ended
}

// call sends a request and waits for its reply. Then the child has read all that was staged.
func (p *process) call(r request) (int64, error) {
	if err := cmp.Or(p.send(r), p.flush()); err != nil {
		return 0, err
	}
	var answer reply
	if _, err := io.ReadFull(p.replies, bytesOfOne(&answer)); err != nil {
		return 0, p.lose()
	}
	p.staged = 0
	if answer.failed {
		return 0, &childError{string(p.staging[:answer.value]), answer.lost}
	}
	return answer.value, nil
}

// sendWith queues a request with data, of at most stagingBytes.
func (p *process) sendWith(r request, name string, data []byte) error {
	if p.ended != nil {
		return p.ended
	}
	if p.staged+len(name)+len(data) > stagingBytes {
		if _, err := p.call(request{op: opSync}); err != nil {
			return err
		}
	}
	r.offset, r.bytes, r.name = p.staged, len(data), len(name)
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

// Launch does not wait, but hands the child what is queued: the GPU is to work while the caller goes on.
func (p *process) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	return cmp.Or(p.sendWith(request{op: opLaunch, blocks: blocks, threads: threads, shared: shared}, kernel, args), p.flush())
}

// Busy returns how long the GPU has computed since the last call.
func (p *process) Busy() time.Duration {
	busy, _ := p.call(request{op: opBusy}) // the next call has the error, too
	return time.Duration(busy)
}

// childError is an error of a call in the child.
type childError struct {
	text string
	lost bool
}

func (e *childError) Error() string        { return e.text }
func (e *childError) Is(target error) bool { return e.lost && target == ErrLost }

// headWriter keeps the first of what is written to it.
type headWriter struct{ head []byte }

func (w *headWriter) Write(b []byte) (int, error) {
	const most = 500
	w.head = append(w.head, b[:min(len(b), most-len(w.head))]...)
	return len(b), nil
}
