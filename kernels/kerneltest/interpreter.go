package kerneltest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"cohort/kernels/cuda"
)

// GPU returns the GPU whose number is in COHORT_GPU, which requires a test binary built with the tag gpu. If the
// variable is unset, it returns an interpreted H100, which schedules threads in descending order if down is true. The
// device remains usable after an engine closes it.
func GPU(t testing.TB, down bool) cuda.Device {
	t.Helper()
	if text := os.Getenv("COHORT_GPU"); text != "" {
		ordinal, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("COHORT_GPU: %v", err)
		}
		return openReal(t, ordinal)
	}
	return Interpreted{Profile: "H100", Down: down}.Start(t)
}

// Interpreted describes a GPU whose kernels run on the PTX interpreter in the directory ptxsim.
type Interpreted struct {
	Profile string // T4, L4, A100 or H100
	Down    bool   // blocks and warps run from the last to the first
	NoAsync bool   // simulate a driver that is too old for asynchronous stores
	// Edit, if not nil, changes each module's PTX before it is loaded. Tests use it to inject bugs.
	Edit func(ptx string) string
}

// Start starts the interpreter, which runs until the test ends. The device remains usable after an engine closes it.
func (c Interpreted) Start(t testing.TB) cuda.Device {
	t.Helper()
	return keepOpen(c.start(t))
}

func (c Interpreted) start(t testing.TB) *interpreter {
	t.Helper()
	order := "up"
	if c.Down {
		order = "down"
	}
	args := append([]string{c.Profile, order}, c.modules(t)...)
	d, err := startInterpreter(exec.CommandContext(context.WithoutCancel(t.Context()), interpreterPath(t), args...))
	if err != nil {
		t.Fatal(err)
	}
	d.limits.HasBF16 = c.Profile != "T4"
	t.Cleanup(func() { _ = d.Close() }) // a crash would already have failed a call
	return d
}

// interpreter is a cuda.Device that sends each call to a process. ptxsim/server/main.cpp describes the protocol.
type interpreter struct {
	cmd       *exec.Cmd
	requests  io.WriteCloser
	responses *bufio.Reader
	limits    cuda.Limits
}

func startInterpreter(cmd *exec.Cmd) (*interpreter, error) {
	cmd.Stderr = os.Stderr
	requests, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	responses, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	d := &interpreter{cmd: cmd, requests: requests, responses: bufio.NewReader(responses)}
	l := &d.limits
	if err := d.query("limits", &l.Processors, &l.Shared, &l.Memory, &l.Clusters[0], &l.Clusters[1], &l.Clusters[2], &l.Clusters[3]); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// call sends a request and returns the body of the response.
func (d *interpreter) call(payload []byte, words ...any) ([]byte, error) {
	_, _ = d.requests.Write(append(fmt.Appendln(nil, words...), payload...)) // ignore the error: if the process has exited, the read below fails
	var status string
	var size int
	if _, err := fmt.Fscanln(d.responses, &status, &size); err != nil {
		return nil, fmt.Errorf("the PTX interpreter has exited: %w", err)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(d.responses, body); err != nil {
		return nil, fmt.Errorf("the PTX interpreter has exited: %w", err)
	}
	if status != "ok" {
		return nil, errors.New(string(body))
	}
	return body, nil
}

// query sends a request and parses the numbers in the response.
func (d *interpreter) query(request string, numbers ...any) error {
	body, err := d.call(nil, request)
	if err == nil {
		_, err = fmt.Sscan(string(body), numbers...)
	}
	return err
}

// criticalPath returns the number of warp instructions on the critical path of all launches so far, as defined in
// ptxsim/device.h.
func (d *interpreter) criticalPath() (instructions int, err error) {
	err = d.query("path", &instructions)
	return instructions, err
}

func (d *interpreter) Limits() cuda.Limits { return d.limits }

func (d *interpreter) Alloc(n int) (p cuda.Pointer, err error) {
	err = d.query("alloc "+strconv.Itoa(n), &p)
	return p, err
}

func (d *interpreter) Free(p cuda.Pointer) error {
	_, err := d.call(nil, "free", p)
	return err
}

func (d *interpreter) Write(to cuda.Pointer, from []byte) error {
	_, err := d.call(from, "write", to, len(from))
	return err
}

func (d *interpreter) Read(to []byte, from cuda.Pointer) error {
	body, err := d.call(nil, "read", from, len(to))
	copy(to, body)
	return err
}

func (d *interpreter) Fill(p cuda.Pointer, value byte, n int) error {
	_, err := d.call(nil, "fill", p, n, value)
	return err
}

func (d *interpreter) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	_, err := d.call(args, "launch", kernel, blocks, threads, shared, len(args))
	return err
}

// Close ends the process.
func (d *interpreter) Close() error { return errors.Join(d.requests.Close(), d.cmd.Wait()) }
