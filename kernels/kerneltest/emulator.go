package kerneltest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"unsafe"

	"cohort/kernels/cuda"
)

// emulator is a cuda.Device without a GPU. The kernels' own source, compiled for this machine,
// runs in a process that shares the device's memory with the test.
type emulator struct {
	cmd    *exec.Cmd
	errs   *bytes.Buffer
	in     io.WriteCloser
	out    io.ReadCloser
	gone   error // why the process ended
	due    int   // launches that have not yet been reported as done
	memory []byte
	base   uint64                 // address of memory in the process
	free   int                    // offset of the memory that has never been allocated
	spare  map[int][]cuda.Pointer // freed memory, by size
	size   map[cuda.Pointer]int   // of each allocation
}

const emulatedMemory = 1 << 30

// kernelFolder returns the folder of the kernels in the checkout that the test runs in.
func kernelFolder() string {
	root := "."
	for range 8 {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			break
		}
		root = filepath.Join(root, "..")
	}
	return filepath.Join(root, "kernels", "cuda", "src")
}

// compiled returns the path of the emulator for the kernels as they are. It is compiled once and
// kept in the temporary folder under the hash of its source.
var compiled = sync.OnceValues(func() (string, error) { //nolint:gochecknoglobals // once a process
	hash := sha256.New()
	err := filepath.WalkDir(filepath.Dir(kernelFolder()), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.Contains(path, "/src/") { // those of all modules
			return err
		}
		text, err := os.ReadFile(path)
		_, _ = hash.Write(text)
		return err
	})
	if err != nil {
		return "", err
	}
	path := filepath.Join(os.TempDir(), fmt.Sprintf("cohort-emulator-%x", hash.Sum(nil)[:8]))
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	fresh := fmt.Sprintf("%s.%d", path, os.Getpid())
	cmd := exec.CommandContext(context.Background(), "g++", "@host/flags", "-o", fresh, "host/main.cpp")
	cmd.Dir = kernelFolder()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return path, os.Rename(fresh, path)
})

// GPU returns the GPU whose number is in COHORT_GPU, which needs a test binary with the build tag
// gpu; without the variable, an emulated one. If down is true, the emulator runs threads from the
// last to the first. An engine may close the device; the next engine can then use it.
func GPU(t testing.TB, down bool) cuda.Device {
	t.Helper()
	if text := os.Getenv("COHORT_GPU"); text != "" {
		ordinal, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("COHORT_GPU: %v", err)
		}
		return openReal(t, ordinal)
	}
	return startEmulator(t, down, true)
}

// startEmulator returns an emulated GPU. Without async it runs the kernels that drivers get which are too old for
// asynchronous stores.
func startEmulator(t testing.TB, down, async bool) cuda.Device {
	t.Helper()
	if _, err := exec.LookPath("g++"); err != nil {
		t.Skip("there is no g++ to compile the kernels with for this machine")
	}
	binary, err := compiled()
	if err != nil {
		t.Fatal(err)
	}
	e := &emulator{errs: &bytes.Buffer{}, spare: map[int][]cuda.Pointer{}, size: map[cuda.Pointer]int{}}
	order, stores := map[bool]string{false: "up", true: "down"}[down], map[bool]string{false: "barrier", true: "async"}[async]
	if err := e.start(context.WithoutCancel(t.Context()), t.TempDir(), binary, order, stores); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.stop() })
	return e
}

func (e *emulator) start(ctx context.Context, dir, path, order, stores string) error {
	file, err := os.Create(filepath.Join(dir, "memory"))
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // the mapping lives on
	if err := file.Truncate(emulatedMemory); err != nil {
		return err
	}
	e.memory, err = syscall.Mmap(int(file.Fd()), 0, emulatedMemory, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return err
	}
	e.cmd = exec.CommandContext(ctx, path, strconv.Itoa(emulatedMemory), order, stores)
	e.cmd.ExtraFiles, e.cmd.Stderr = []*os.File{file}, e.errs
	if e.in, err = e.cmd.StdinPipe(); err != nil {
		return err
	}
	if e.out, err = e.cmd.StdoutPipe(); err != nil {
		return err
	}
	if err := e.cmd.Start(); err != nil {
		return err
	}
	return binary.Read(e.out, binary.NativeEndian, &e.base)
}

// Limits returns those of an H100, but with the emulator's memory.
func (e *emulator) Limits() cuda.Limits {
	return deviceLimits(132, 8, emulatedMemory/2)
}

// Alloc gives memory full of NaN.
func (e *emulator) Alloc(n int) (cuda.Pointer, error) {
	n = (n + 4095) / 4096 * 4096
	var p cuda.Pointer
	if old := e.spare[n]; len(old) > 0 {
		p, e.spare[n] = old[len(old)-1], old[:len(old)-1]
	} else {
		if e.free+n > len(e.memory) {
			return 0, fmt.Errorf("%d bytes are asked for, %d are free", n, len(e.memory)-e.free)
		}
		p = cuda.Pointer(e.base + uint64(e.free))
		e.free += n
	}
	e.size[p] = n
	return p, e.Fill(p, 0xff, n)
}

func (e *emulator) Free(p cuda.Pointer) error {
	n, known := e.size[p]
	if !known {
		return errors.New("free of what was not allocated")
	}
	delete(e.size, p)
	e.spare[n] = append(e.spare[n], p)
	return nil
}

func (e *emulator) at(p cuda.Pointer, n int) []byte { return e.memory[uint64(p)-e.base:][:n] }

func (e *emulator) Write(to cuda.Pointer, from []byte) error {
	err := e.wait()
	copy(e.at(to, len(from)), from)
	return err
}

func (e *emulator) Read(to []byte, from cuda.Pointer) error {
	err := e.wait()
	copy(to, e.at(from, len(to)))
	return err
}

func (e *emulator) Fill(p cuda.Pointer, value byte, n int) error {
	what := [2]uint64{uint64(p), uint64(n)}
	return e.Launch("", int(value), 0, 0, unsafe.Slice((*byte)(unsafe.Pointer(&what)), unsafe.Sizeof(what)))
}

// wait waits until all launches are done.
func (e *emulator) wait() error {
	done := make([]byte, 8*e.due)
	e.due = 0
	_, err := io.ReadFull(e.out, done)
	return e.failed(err)
}

type launch struct {
	name                          [32]byte
	blocks, threads, shared, args int32
}

func (e *emulator) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	l := launch{blocks: int32(blocks), threads: int32(threads), shared: int32(shared), args: int32(len(args))}
	copy(l.name[:], kernel)
	message := append(unsafe.Slice((*byte)(unsafe.Pointer(&l)), unsafe.Sizeof(l)), args...)
	e.due++
	_, err := e.in.Write(message)
	return e.failed(err)
}

func (e *emulator) failed(err error) error {
	if err == nil {
		return nil
	}
	if e.gone == nil {
		e.gone = fmt.Errorf("the emulator ended, %w: %s", errors.Join(e.cmd.Wait(), err), e.errs)
	}
	return e.gone
}

// Close frees all memory, so that the next engine can use the emulator.
func (e *emulator) Close() error {
	e.free = 0
	clear(e.spare)
	clear(e.size)
	return nil
}

func (e *emulator) stop() error {
	err := errors.Join(e.in.Close(), syscall.Munmap(e.memory))
	e.memory = nil
	_ = e.cmd.Wait()
	return err
}
