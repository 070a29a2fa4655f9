package vector

import (
	"math"
	"testing"

	"cohort/kernels"
)

// activator is a path with a test kernel for its activations.
type activator interface{ activate(p *activateArgs) }

// activators returns the SIMD paths that this machine can run.
func activators(t *testing.T) map[Path]activator {
	t.Helper()
	all := map[Path]activator{}
	for path, o := range pathsUnderTest(t) {
		if a, ok := o.(activator); ok {
			all[path] = a
		}
	}
	if len(all) == 0 && Best() != Portable {
		t.Fatalf("the path %s has no test kernel for its activations", Best())
	}
	return all
}

// holdActivations compares the SIMD activations with the portable ones on the float32 bit patterns from first to last,
// in steps of stride.
func holdActivations(t *testing.T, first, last, stride uint64) {
	t.Helper()
	paths := activators(t)
	x, y := make([]float32, 4096), make([]float32, 4096)
	sigmoid, tanh := make([]float32, 4096), make([]float32, 4096)
	for at := first; at < last; {
		for k := range x {
			x[k] = math.Float32frombits(uint32(at))
			sigmoid[k], tanh[k] = kernels.Sigmoid(x[k]), kernels.Tanh(x[k])
			at += stride
		}
		for path, v := range paths {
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
	if Best() == Portable {
		t.Skip("this CPU has only the portable path")
	}
	stride := uint64(1021)
	if testing.Short() {
		stride = 32_749
	}
	holdActivations(t, 0, 1<<32, stride)
}
