package dkt_test

import (
	"testing"

	"cohort/dkt"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
)

// gpu returns an engine on the GPU whose number is in COHORT_GPU, or on an emulated one.
func gpu(t *testing.T, c dkt.Config) dkt.Backend {
	t.Helper()
	e, err := cuda.New(c.Shape, kerneltest.GPU(t, false), cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// Training on a GPU gives the same weights hash as on a CPU. This holds for a GPU that trains alone, which keeps its
// sums on the device, and for a GPU in a group with CPU members.
func TestTrain_GivesSameHashOnGPUAndCPU(t *testing.T) {
	d := data(t)
	for name, change := range map[string]func(*dkt.Config){
		"plain": func(*dkt.Config) {},
		"lazy":  func(c *dkt.Config) { c.Lazy = true },
		"clip":  func(c *dkt.Config) { c.Clip = 0.1 },
	} {
		t.Run(name, func(t *testing.T) {
			c := config()
			change(&c)
			want := train(t, c, d, 1, cpu.Options{})[0].BestHash
			if name == "plain" && want != golden {
				t.Fatalf("processors give %s, want %s", want, golden)
			}
			for _, all := range [][]dkt.Backend{{gpu(t, c)}, {engine(t, c, cpu.Options{}), gpu(t, c), engine(t, c, cpu.Options{})}} {
				for rank, st := range trainOn(t, c, d, all...) {
					if st.BestHash != want {
						t.Errorf("member %d of %d has %s, want %s", rank, len(all), st.BestHash, want)
					}
				}
			}
		})
	}
}
