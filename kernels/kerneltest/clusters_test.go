package kerneltest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/kernels"
	"cohort/kernels/cuda"
)

func skipOnARealGPU(t *testing.T) {
	t.Helper()
	if os.Getenv("COHORT_GPU") != "" {
		t.Skip("this is a test of the interpreter")
	}
}

// launches is a device that records which kernels it has run.
type launches struct {
	cuda.Device
	seen map[string]bool
}

func (l launches) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	l.seen[kernel] = true
	return l.Device.Launch(kernel, blocks, threads, shared, args)
}

// The test covers each cluster size, with blocks that are full, partly full and empty. It runs enough steps for every
// barrier phase to occur twice. The kernels for old drivers must give the same results.
func TestGPU_MatchesCPUForEveryBlockClusterSize(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	for _, c := range []struct{ down, async bool }{{false, true}, {true, true}, {false, false}, {true, false}} {
		if testing.Short() && c.down != c.async {
			continue
		}
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			if c.down != c.async {
				tiertest.SkipRepetition(t, "a PTX variant with the other thread order")
			}
			t.Parallel()
			device := launches{Interpreted{Profile: "H100", Down: c.down, NoAsync: !c.async}.Start(t), map[string]bool{}}
			for _, form := range []struct{ hidden, cluster, sequences, slots int }{
				{12, 1, 16, 16}, {21, 2, 3, 4}, {70, 2, 8, 8}, {69, 4, 16, 16}, {101, 4, 20, 20}, {100, 8, 20, 20}, {256, 8, 3, 4},
			} {
				seed := uint32(seedtest.Seed(t))
				t.Logf("%+v", form)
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
