//go:build gpu

package kerneltest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"cohort/dataplane/support/seedtest"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/rekt"
)

func TestMain(m *testing.M) {
	if cuda.IsChild(os.Args) {
		syscall.Exit(cuda.ChildMain(os.Args))
	}
	m.Run()
}

// needDriver skips the test if there is no CUDA driver. Tests that reconfigure the driver pass true for emulated, and
// are skipped unless the driver is the emulated one (ptxsim/driver/driver.cpp).
func needDriver(t *testing.T, emulated bool) {
	t.Helper()
	gpus, err := cuda.GPUs()
	if err != nil {
		t.Fatal(err)
	}
	if len(gpus) == 0 || emulated && !strings.HasPrefix(gpus[0].Name, "emulated") {
		t.Skip("this is a test of kernels/cuda/libcuda/with emulated")
	}
}

func startGPU(t *testing.T, o cuda.Options) cuda.Device {
	t.Helper()
	d, err := cuda.Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// sameStep checks that a step gives the same results on d as on the CPU. The step uses thread block clusters if d
// supports them. It closes the device.
func sameStep(t *testing.T, d cuda.Device) {
	t.Helper()
	seed := uint32(seedtest.Seed(t))
	s := kernels.Shape{Skills: 7, Embed: 4, Hidden: 130, Layers: 1}
	sameOn(t, d, d.Limits(), s, sequences(rand.New(rand.NewPCG(uint64(seed), 6)), s, 4, 6), kernels.Dropout{Seed: seed, Rate: 0.1}, false)
}

// compilations makes the emulated GPU an H100. It returns a function that lists the target and PTX version of each
// module that the driver has compiled since the previous call.
func compilations(t *testing.T) func() string {
	log := filepath.Join(t.TempDir(), "log")
	t.Setenv("EMULATED_LOG", log)
	t.Setenv("EMULATED_GPU", "H100")
	return func() string {
		text, _ := os.ReadFile(log)
		_ = os.Remove(log)
		return strings.Join(strings.Fields(string(text)), " ")
	}
}

func TestGPU_RecoversAfterFault(t *testing.T) {
	needDriver(t, true)
	fault := filepath.Join(t.TempDir(), "fault")
	t.Setenv("EMULATED_FAULT", fault)
	faulty, beside := startGPU(t, cuda.Options{Share: 0.5}), startGPU(t, cuda.Options{Share: 0.5})
	s := kernels.Shape{Skills: 7, Hidden: 8, Layers: 1}
	e, err := cuda.New(s, faulty, cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(e.Load(begun(s, 1)), os.WriteFile(fault, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		err := e.Gradients(sequences(rand.New(rand.NewPCG(1, 1)), s, 3, 4), kernels.Dropout{}, kernels.NewSums(s))
		if !errors.Is(err, cuda.ErrLost) || !strings.Contains(err.Error(), "IllegalAddress") {
			t.Errorf("after a fault: %v", err)
		}
	}
	sameStep(t, beside)
	sameStep(t, startGPU(t, cuda.Options{}))
}

func TestGPU_AdaptsToDriverCapabilities(t *testing.T) {
	needDriver(t, true)
	all := [4]int{132, 66, 31, 15}
	for _, c := range []struct {
		name, value string
		compiled    string
		clusters    [4]int
		err         string
	}{
		{name: "EMULATED_CUDA", value: "12010", compiled: "sm_90/8.1", clusters: all},
		{name: "EMULATED_CUDA", value: "12000", compiled: "sm_90/7.8", clusters: all},
		{name: "EMULATED_CUDA", value: "11040", err: "supports only CUDA 11.4: NVIDIA's driver 520 (CUDA 11.8) or later is needed"},
		{name: "COHORT_GPU_ASYNC", value: "0", compiled: "sm_90/7.8", clusters: all},
		{name: "EMULATED_COMPILER", value: "11080", compiled: "sm_90/7.8", clusters: all},
		{name: "EMULATED_COMPILER", value: "11040", err: "compiler is too old: NVIDIA's driver 520"},
		{name: "EMULATED_GPU", value: "T4", compiled: "sm_70/7.8", clusters: [4]int{40}},
		{name: "EMULATED_GPU", value: "L4", compiled: "sm_80/7.8", clusters: [4]int{58}},
		{name: "EMULATED_LACKS", value: "cuMemHostRegister", compiled: "sm_90/8.1", clusters: all},
		{name: "EMULATED_CAPABILITY", value: "61", err: "capability 6.1, but 7.0 or later is required"},
		{name: "EMULATED_CLUSTER", value: "4", compiled: "sm_90/8.1", clusters: [4]int{132, 66, 31}},
		{name: "EMULATED_LACKS", value: "cuOccupancyMaxActiveClusters cuLinkCreate", compiled: "sm_90/8.1", clusters: [4]int{132}},
		{name: "EMULATED_LACKS", value: "cuMemGetInfo", err: "lacks a function: NVIDIA's driver 520"},
	} {
		t.Run(c.name+"="+c.value, func(t *testing.T) {
			t.Setenv("COHORT_GPU_ASYNC", "")
			compiled := compilations(t)
			t.Setenv(c.name, c.value)
			d, err := cuda.Start(t.Context(), cuda.Options{Cache: t.TempDir()})
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Fatalf("want %q, got %v", c.err, err)
			}
			if err != nil {
				return
			}
			if got := d.Limits().Clusters; got != c.clusters {
				t.Errorf("clusters %v", got)
			}
			sameStep(t, d)
			if got := compiled(); got != c.compiled {
				t.Errorf("compiled were %q", got)
			}
		})
	}
}

func TestGPU_CompilesKernelsOnce(t *testing.T) {
	needDriver(t, true)
	t.Setenv("COHORT_GPU_ASYNC", "")
	compiled, cache := compilations(t), filepath.Join(t.TempDir(), "kernels")
	task := func(what, want string) {
		t.Helper()
		sameStep(t, startGPU(t, cuda.Options{Cache: cache}))
		if got := compiled(); got != want {
			t.Errorf("%s: compiled were %q", what, got)
		}
	}
	task("at first", "sm_90/8.1")
	task("again", "")
	file := filepath.Join(cache, "dkt.sm_90.async-90.cubin")
	if err := os.Truncate(file, 1<<20); err != nil {
		t.Fatal(err)
	}
	task("of a damaged file", "sm_90/8.1")
	t.Setenv("EMULATED_CUDA", "12040")
	task("with another driver", "sm_90/8.1")
	task("with that again", "")
	cache = filepath.Join(file, "no folder")
	task("where nothing can be kept", "sm_90/8.1")
}

func TestDriver_LoadsOnlyTheModuleOfTheModel(t *testing.T) {
	needDriver(t, true)
	compiled := compilations(t)
	sameReKT(t, startGPU(t, cuda.Options{Module: rektcuda.Module}), randomReKT(rekt.NewShape(3, 4, 32), 1, 5))
	if got := compiled(); got != "sm_70/7.8" {
		t.Errorf("got the modules %q, want only that of rekt", got)
	}
}

// Once Alloc has replied, the parent reuses the staging memory, so the child must first finish any write that is still
// copying from it.
func TestDriver_FinishesAsynchronousWritesBeforeAReply(t *testing.T) {
	needDriver(t, false)
	d := startGPU(t, cuda.Options{Module: rektcuda.Module})
	var written []cuda.Pointer
	for k := range byte(3) {
		at, err := d.Alloc(1)
		if err := errors.Join(err, d.Write(at, []byte{k})); err != nil {
			t.Fatal(err)
		}
		written = append(written, at)
	}
	for k, at := range written {
		got := make([]byte, 1)
		if err := d.Read(got, at); err != nil || got[0] != byte(k) {
			t.Errorf("write %d: got %d, %v", k, got[0], err)
		}
	}
}

// Several trials share one GPU, each with a fraction of the memory, and the results do not change. The smallest
// fraction fits only a few sequences at a time.
func TestGPU_SharingDoesNotChangeResults(t *testing.T) {
	needDriver(t, false)
	cache := t.TempDir()
	for k, share := range []float64{0.5, 0.25, 0.01, 0.00001} {
		t.Run(fmt.Sprint(share), func(t *testing.T) {
			d := startGPU(t, cuda.Options{Share: share, Cache: cache})
			t.Parallel()
			gpus, err := cuda.GPUs()
			if err != nil || float64(d.Limits().Memory) > share*float64(gpus[0].Memory) {
				t.Errorf("it may take %d bytes of %v: %v", d.Limits().Memory, gpus, err)
			}
			kept := keepOpen(d)
			first := uint32(seedtest.Seed(t))
			for n := range 5 {
				seed := first + uint32(n)
				s := kernels.Shape{Skills: 9, Embed: 8, Hidden: []int{128, 64, 33, 8}[k], Layers: 1}
				seqs := sequences(rand.New(rand.NewPCG(uint64(seed), 7)), s, 16, 12)
				sameOn(t, kept, d.Limits(), s, seqs, kernels.Dropout{Seed: seed, Rate: 0.2}, true)
			}
		})
	}
}

func TestStart_ExplainsARefusedContext(t *testing.T) {
	needDriver(t, true)
	t.Setenv("EMULATED_EXCLUSIVE", "1")
	t.Setenv("EMULATED_BUSY", t.TempDir())
	if gpus, err := cuda.GPUs(); err != nil || !gpus[0].Exclusive {
		t.Errorf("got %+v and the error %v, want an exclusive GPU", gpus, err)
	}
	_, err := cuda.Start(t.Context(), cuda.Options{})
	if err == nil || errors.Is(err, cuda.ErrLost) || !strings.Contains(err.Error(), "busy or unavailable") {
		t.Errorf("got %v, want the driver's text for error 46", err)
	}
}
