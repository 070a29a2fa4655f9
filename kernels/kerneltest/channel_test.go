package kerneltest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"cohort/kernels"
	"cohort/kernels/cuda"
)

func skipOnARealGPU(t *testing.T) {
	t.Helper()
	if os.Getenv("COHORT_GPU") != "" {
		t.Skip("this is a test on the emulator")
	}
}

// relay runs the kernel of src/host/mistakes.cuh, and returns an error unless every thread has received every message.
func relay(d cuda.Device, mistake int) error {
	const steps, threads = 6, 64
	sums := make([]float32, 2*threads)
	at, err := d.Alloc(4 * len(sums))
	if err != nil {
		return err
	}
	args, err := binary.Append(nil, binary.NativeEndian, struct {
		Sums           cuda.Pointer
		Steps, Mistake int32
	}{at, steps, int32(mistake)})
	raw := make([]byte, 4*len(sums))
	if err := errors.Join(err, d.Launch("relay_steps", 2, threads, 16+4*128, args), d.Read(raw, at)); err != nil {
		return err
	}
	if _, err := binary.Decode(raw, binary.NativeEndian, sums); err != nil {
		return err
	}
	if k := slices.IndexFunc(sums, func(sum float32) bool { return sum != 64*steps*(steps+1)/2 }); k >= 0 {
		return fmt.Errorf("a thread has received %g", sums[k])
	}
	return nil
}

// No hardware checks how blocks hand each other their results, so the emulator must.
func TestTheEmulatorNoticesMistakesWithMbarriers(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	for mistake, c := range []struct{ name, want string }{ // in the order of Mistake
		{"none", ""},
		{"one buffer", "two stores"},
		{"no release", "received NaN"},
		{"no wait", "two stores"},
		{"one warp waits", "received NaN"},
		{"wrong phase", "another phase than its next"},
		{"too few bytes", "a phase that is full"},
		{"too many bytes", "never ends"},
		{"no last wait", "on their way"},
		{"no barrier after init", "between its init and its use"},
	} {
		err := errors.Join(relay(startEmulator(t, false, true), mistake), relay(startEmulator(t, true, true), mistake))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.name, c.want, err)
		}
	}
}

// launches is a device that notes which kernels it has run.
type launches struct {
	cuda.Device
	seen map[string]bool
}

func (l launches) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	l.seen[kernel] = true
	return l.Device.Launch(kernel, blocks, threads, shared, args)
}

// Each cluster size, with blocks that have all, some and none of their units, and steps enough for every phase to
// come twice. An old driver's kernels must give the same.
func TestClustersHandOverEveryStep(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	for _, c := range []struct{ down, async bool }{{false, true}, {true, true}, {false, false}, {true, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			device := launches{startEmulator(t, c.down, c.async), map[string]bool{}}
			for _, form := range []struct{ hidden, cluster, sequences, slots int }{
				{12, 1, 16, 16}, {21, 2, 3, 4}, {70, 2, 8, 8}, {69, 4, 16, 16}, {101, 4, 20, 20}, {100, 8, 20, 20}, {256, 8, 3, 4},
			} {
				seed := rand.Uint32()
				t.Logf("seed %d, %+v", seed, form)
				s := kernels.Shape{Skills: 5, Embed: 3, Hidden: form.hidden, Layers: 2}
				var seqs []kernels.Sequence
				for r := rand.New(rand.NewPCG(uint64(seed), 5)); len(seqs) < form.sequences; {
					if q := sequences(r, s, 1, 9)[0]; len(q.In) == 9 {
						q.ID = uint32(len(seqs))
						seqs = append(seqs, q)
					}
				}
				l := deviceLimits(form.cluster, form.cluster, 1<<28)
				for k := range l.Clusters {
					if 1<<k != form.cluster {
						l.Clusters[k] = 0
					}
				}
				sameOn(t, device, l, s, seqs, kernels.Dropout{Seed: seed}, false)
				if kernel := fmt.Sprintf("backward_fp32_%d_%d", form.cluster, form.slots); !device.seen[kernel] {
					t.Errorf("%s has not run, but %v", kernel, device.seen)
				}
			}
		})
	}
}
