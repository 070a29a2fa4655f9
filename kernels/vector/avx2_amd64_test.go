package vector

import (
	"bytes"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"cohort/kernels"
)

// vectors returns the SIMD paths that this machine can run.
func vectors() map[Path]interface{ activate(p *activateArgs) } {
	all := map[Path]interface{ activate(p *activateArgs) }{}
	if hasAVX2() {
		all[AVX2] = avx2{}
	}
	if hasAVX512() {
		all[AVX512] = avx512{}
	}
	return all
}

// holdActivations compares the SIMD activations with the portable ones on the float32 bit patterns from first to last,
// in steps of stride.
func holdActivations(t *testing.T, first, last, stride uint64) {
	t.Helper()
	x, y := make([]float32, 4096), make([]float32, 4096)
	sigmoid, tanh := make([]float32, 4096), make([]float32, 4096)
	for at := first; at < last; {
		for k := range x {
			x[k] = math.Float32frombits(uint32(at))
			sigmoid[k], tanh[k] = kernels.Sigmoid(x[k]), kernels.Tanh(x[k])
			at += stride
		}
		for path, v := range vectors() {
			for which, want := range [][]float32{sigmoid, tanh} {
				copy(y, x)
				v.activate(&activateArgs{x: &y[0], n: len(y), tanh: which})
				for k := range y {
					if !same(y[k], want[k]) {
						t.Fatalf("%s: %s of %x is %x, portable %x", path, []string{"sigmoid", "tanh"}[which],
							math.Float32bits(x[k]), math.Float32bits(y[k]), math.Float32bits(want[k]))
					}
				}
			}
		}
	}
}

func TestActivations_MatchPortablePath(t *testing.T) {
	if len(vectors()) == 0 {
		t.Skip("this processor has no AVX2 and FMA")
	}
	stride := uint64(1021)
	if testing.Short() {
		stride = 32_749
	}
	holdActivations(t, 0, 1<<32, stride)
}

// The committed assembly matches the generator's output.
func TestAssembly_MatchesGeneratorOutput(t *testing.T) {
	dir := t.TempDir()
	bin := filepath.Join(dir, "gen")
	command := func(in, name string, args ...string) {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = in
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	command(".", "go", "build", "-o", bin, "cohort/kernels/vector/gen")
	command(dir, bin)
	for _, name := range []string{"avx2_amd64.s", "avx512_amd64.s", "asm_amd64.go"} {
		committed, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		made, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(made, committed) {
			t.Errorf("%s is not what the generator writes: go generate ./kernels/vector", name)
		}
	}
}

// The AVX-512 pairUp matches the portable one. Unlike the other bf16 kernels it needs only plain AVX-512, so most
// hardware can run it.
func TestPairUp_MatchesPortablePath(t *testing.T) {
	if !hasAVX512() {
		t.Skip("this processor has no AVX-512; a simulator runs the kernel in the tests of bf16")
	}
	src := make([]float32, 96)
	for k := range src {
		src[k] = float32(k)
	}
	for _, halves := range []*[32]uint16{&acrossRows, &alongRow} {
		var got, want [48]float32
		avx512{}.pairUp(&pairArgs{&got[0], &src[0], 64, 3, halves})
		if (portable{}).pairUp(&pairArgs{&want[0], &src[0], 64, 3, halves}); got != want {
			t.Errorf("halves %d: got %x, want %x", *halves, got, want)
		}
	}
}
