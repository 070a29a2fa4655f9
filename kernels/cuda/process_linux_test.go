package cuda

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
)

// asParent is the argument that makes the test binary start a hanging child and print the child's PID.
const asParent = "__parent"

func TestMain(m *testing.M) {
	// Use syscall.Exit, because os.Exit would make the test binary write coverage output.
	if IsChild(os.Args) {
		syscall.Exit(runChild(os.Args, openMemoryDevice))
	}
	if len(os.Args) == 2 && os.Args[1] == asParent {
		p, err := startProcess(context.Background(), Options{}, exitGrace)
		if err == nil && p.Launch("hang", 1, 1, 0, nil) == nil && p.flush() == nil {
			fmt.Fprintln(os.Stdout, p.cmd.Process.Pid)
			_ = p.Read(make([]byte, 1), 0)
		}
		syscall.Exit(1)
	}
	m.Run()
}

// memoryDevice is a fake Device whose pointers are indices into a byte slice. Its kernels are named after what they do.
type memoryDevice struct {
	memory  []byte
	options Options
}

func openMemoryDevice(o Options) (Device, error) {
	if o.Ordinal > 7 {
		return nil, fmt.Errorf("there is no GPU %d in %s", o.Ordinal, o.Cache)
	}
	return &memoryDevice{options: o}, nil
}

func (d *memoryDevice) Limits() Limits {
	return Limits{Processors: d.options.Ordinal, Clusters: [4]int{4, 3, 2, 1}, Memory: int(1000 * d.options.Share)}
}

func (d *memoryDevice) Alloc(n int) (Pointer, error) {
	if n > 1<<30 {
		return 0, errors.New("cannot allocate")
	}
	d.memory = append(d.memory, make([]byte, n)...)
	return Pointer(len(d.memory) - n), nil
}

func (d *memoryDevice) Free(Pointer) error  { return nil }
func (d *memoryDevice) Busy() time.Duration { return time.Second }
func (d *memoryDevice) Close() error        { return nil }

func (d *memoryDevice) Write(to Pointer, from []byte) error {
	copy(d.memory[to:], from)
	return nil
}

func (d *memoryDevice) Read(to []byte, from Pointer) error {
	copy(to, d.memory[from:])
	return nil
}

func (d *memoryDevice) Fill(p Pointer, value byte, n int) error {
	return d.Write(p, bytes.Repeat([]byte{value}, n))
}

func (d *memoryDevice) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	switch kernel {
	case "copy":
		copy(d.memory[blocks+threads-shared:], args)
	case "fault":
		return explainResult(result(700))
	case "crash":
		panic("in the driver")
	case "hang":
		<-time.After(time.Hour)
	default:
		return fmt.Errorf("there is no kernel %s", kernel)
	}
	return nil
}

func started(t testing.TB, ctx context.Context, o Options, grace time.Duration) *process { //nolint:revive // t comes first
	t.Helper()
	p, err := startProcess(ctx, o, grace)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// runs reports whether the process exists and is not a zombie.
func runs(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !bytes.Contains(stat, []byte(") Z "))
}

func TestChildProcess_BehavesLikeItsDevice(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	o := Options{Ordinal: 3, Share: 0.25}
	p, want := started(t, t.Context(), o, exitGrace), &memoryDevice{options: o}
	if p.Limits() != want.Limits() || p.Busy() != want.Busy() {
		t.Errorf("limits %+v, busy %v", p.Limits(), p.Busy())
	}
	const size = 2*stagingBytes + 1000
	noise := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	both := func(call func(Device) error) {
		t.Helper()
		if err := errors.Join(call(p), call(want)); err != nil {
			t.Fatal(err)
		}
	}
	same := func(at, n int) {
		t.Helper()
		got := make([]byte, n)
		if err := p.Read(got, Pointer(at)); err != nil || !bytes.Equal(got, want.memory[at:][:n]) {
			t.Fatalf("%d bytes at %d differ: %v", n, at, err)
		}
	}
	both(func(d Device) error { _, err := d.Alloc(size); return err })
	both(func(d Device) error { return d.Write(1, noise[1:]) })
	same(0, size)
	for range 300 {
		n := 1 + r.IntN([]int{100, 100, 100_000, stagingBytes / 4}[r.IntN(4)])
		at, data := r.IntN(size-n), noise[r.IntN(size-n):][:n]
		switch k := r.IntN(30); {
		case k == 0:
			same(at, n)
		case k < 4:
			both(func(d Device) error { return errors.Join(d.Fill(Pointer(at), data[0], n), d.Free(0)) })
		case k < 10:
			both(func(d Device) error { return d.Launch("copy", at, 7, 7, data[:min(n, 200)]) })
		default:
			both(func(d Device) error { return d.Write(Pointer(at), data) })
		}
	}
	same(0, size)
	pid := p.cmd.Process.Pid
	if err := p.Close(); err != nil || runs(pid) || p.Write(0, noise) == nil {
		t.Errorf("after Close: %v, the child runs: %v", err, runs(pid))
	}
}

func TestChildProcess_ReturnsErrorsToCaller(t *testing.T) {
	t.Parallel()
	if _, err := startProcess(t.Context(), Options{Ordinal: 8, Cache: "a folder"}, exitGrace); err == nil || err.Error() != "there is no GPU 8 in a folder" {
		t.Errorf("of opening: %v", err)
	}
	launch := func(kernel string) func(*process) error {
		return func(p *process) error { return p.Launch(kernel, 1, 1, 0, nil) }
	}
	for _, c := range []struct {
		do   func(*process) error
		want string
		lost bool
	}{
		{launch("fault"), "CUDA error 700", true},
		{launch("crash"), "panic: in the driver", true},
		{launch("unknown"), "there is no kernel unknown", false},
		{func(p *process) error { return p.cmd.Process.Kill() }, "signal: killed", true},
	} {
		p := started(t, t.Context(), Options{}, exitGrace)
		if _, err := p.Alloc(2 << 30); err == nil || errors.Is(err, ErrLost) {
			t.Errorf("without room: %v", err)
		}
		if _, err := p.Alloc(8); errors.Join(err, c.do(p)) != nil {
			t.Fatalf("%s: an error comes early: %v", c.want, err)
		}
		for range 2 { // the error persists, even after an otherwise valid call
			_ = p.Fill(0, 0, 8)
			if err := p.Read(make([]byte, 8), 0); err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrLost) != c.lost {
				t.Errorf("want %q, got %v", c.want, err)
			}
		}
		if pid := p.cmd.Process.Pid; p.Close() != nil || runs(pid) {
			t.Errorf("%s: the child does not end well", c.want)
		}
	}
}

// A task that is told to stop can still read back its parameters, even if its child received the signal too.
func TestChildProcess_SurvivesStopSignal(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	p := started(t, ctx, Options{}, exitGrace)
	cancel()
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM} {
		if err := p.cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		if _, err := p.Alloc(8); err != nil {
			t.Error(err)
		}
	}
}

func TestChildProcess_AbortsHungKernelOnCancel(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	p := started(t, ctx, Options{}, time.Millisecond)
	for _, kernel := range []string{"hang", "copy"} { // neither launch blocks
		if err := errors.Join(p.Launch(kernel, 0, 0, 0, nil), p.Write(0, []byte{1}), p.Fill(0, 0, 1), p.Free(0)); err != nil {
			t.Fatal(err)
		}
	}
	cancel()
	if err := p.Read(make([]byte, 1), 0); !errors.Is(err, ErrLost) {
		t.Error(err)
	}
}

func TestChildProcess_ExitsWithItsParent(t *testing.T) {
	t.Parallel()
	parent := exec.CommandContext(t.Context(), "/proc/self/exe", asParent)
	out, err := parent.StdoutPipe()
	if err := errors.Join(err, parent.Start()); err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Fscan(bufio.NewReader(out), &pid); err != nil || !runs(pid) {
		t.Fatalf("child %d: %v", pid, err)
	}
	_, _ = parent.Process.Kill(), parent.Wait()
	if err := poll.Every(5*time.Millisecond).Within(time.Minute).Wait(t.Context(), func() bool { return !runs(pid) }); err != nil {
		_ = syscall.Kill(pid, syscall.SIGKILL)
		t.Fatalf("the child is still running: %v", err)
	}
}

// BenchmarkChild measures the overhead of the child process for a small read, a training step of 256 sequences of 200
// answers, and a 4 MiB round trip.
func BenchmarkChild(b *testing.B) {
	p := started(b, b.Context(), Options{}, exitGrace)
	data := make([]byte, 4<<20)
	if _, err := p.Alloc(len(data)); err != nil {
		b.Fatal(err)
	}
	for name, f := range map[string]func() error{
		"read": func() error { return p.Read(data[:8], 0) },
		"step": func() error {
			err := p.Write(0, data[:9*256*200])
			for range 25 {
				err = errors.Join(err, p.Launch("copy", 0, 0, 0, data[:96]))
			}
			return errors.Join(err, p.Read(data[:8], 0), p.Launch("copy", 0, 0, 0, data[:96]), p.flush())
		},
		"4MiB-both-ways": func() error { return errors.Join(p.Write(0, data), p.Read(data, 0)) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := f(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
