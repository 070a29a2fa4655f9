package cuda

import (
	"fmt"
	"slices"
)

// Precision says how matrix products are computed. Everything else is float32.
type Precision string

// The values of Precision.
const (
	FP32 Precision = "fp32" // bit-identical to the CPU engine
	BF16 Precision = "bf16" // bf16 factors on tensor cores; results differ from FP32
)

// form is a launch configuration for the recurrent layers. Kernels are compiled only for certain combinations of
// precision, cluster and slots.
type form struct {
	precision Precision
	cluster   int // blocks per cluster; 0 if the weights fit in no cluster, so that each time step is a separate launch
	slots     int // number of sequences that a cluster runs side by side: 4, 8, 16, 20 or 24
	units     int // number of hidden units that each block computes
}

// threads returns the number of threads of a block.
func (f form) threads() int { return (f.units + 7) / 8 * 32 }

// kernel returns the name of the kernel that is compiled for the form.
func (f form) kernel(name string) string {
	return fmt.Sprintf("%s_%s_%d_%d", name, f.precision, f.cluster, f.slots)
}

// row returns the padded length in shared memory of a row that has one entry per slot.
func (f form) row() int {
	if f.slots == 20 {
		return 32
	}
	return f.slots
}

// overread is the number of elements that the kernels load past the end of an array, without using them (see
// src/product.cuh).
const overread = 12

// channelShared returns the bytes of shared memory for a block's two mbarriers, which only clusters of several blocks
// need (src/channel.cuh).
func (f form) channelShared() int {
	if f.cluster > 1 {
		return 16
	}
	return 0
}

// forwardShared and backwardShared return the shared memory in bytes that a block of src/lstm.cuh
// needs.
func (f form) forwardShared(hidden int) int {
	if f.precision == BF16 {
		wide := (hidden + 15) / 16 * 8
		return f.channelShared() + 4*wide*(f.threads()+2*f.slots)
	}
	return f.channelShared() + 4*(hidden*f.threads()+overread*32+2*(hidden+overread)*f.row())
}

func (f form) backwardShared(hidden int) int {
	weights := ((hidden+3)/4*(4*f.units+1) + overread) * 4
	slopes := 4*f.units + overread
	parts := (hidden + 31) / 32
	if f.precision == BF16 {
		depth := (f.units + 3) / 4
		weights = (hidden + 15) / 16 * depth * 128
		slopes = 8 * depth
	}
	if f.cluster > 1 {
		parts *= 2
	}
	return f.channelShared() + 4*(weights+(slopes+parts*f.units)*f.row())
}

// maxThreads returns the maximum block size that the kernels are compiled for.
func (f form) maxThreads() int {
	if f.cluster == 1 {
		return 416
	}
	return 256
}

// isCompiled reports whether there is a kernel for the form.
func (f form) isCompiled() bool {
	switch f.slots {
	case 4:
		return f.precision != BF16
	case 8:
		return true
	case 16:
		return f.precision != BF16 || f.cluster >= 4
	default: // 20 or 24 slots, for batches that 16 slots cannot quite hold, such as 256 sequences on an H100's 15 clusters
		return f.cluster >= 4 && (f.slots == 24) == (f.precision == BF16)
	}
}

// fittingForms returns the forms that a device has room for.
func fittingForms(l Limits, p Precision, hidden int) (fit []form) {
	for _, cluster := range []int{1, 2, 4, 8} {
		units := hidden
		if cluster > 1 {
			units = ((hidden+cluster-1)/cluster + 31) / 32 * 32
		}
		for _, slots := range []int{4, 8, 16, 20, 24} {
			f := form{p, cluster, slots, units}
			shared := max(f.forwardShared(hidden), f.backwardShared(hidden))
			if f.isCompiled() && l.clusters(cluster) > 0 && f.threads() <= f.maxThreads() && shared <= l.Shared {
				fit = append(fit, f)
			}
		}
	}
	return fit
}

// FormVariable is the environment variable that forces a launch configuration, in order to measure it. Its value is
// "steps" for a launch per time step, or "CLUSTER,SLOTS". It does not affect fp32 results.
const FormVariable = "COHORT_GPU_FORM"

// restrictForms returns the forms that a value of FormVariable allows.
func restrictForms(fit []form, wanted string) ([]form, error) {
	switch wanted {
	case "":
		return fit, nil
	case "steps":
		return nil, nil
	}
	var names []string
	for _, f := range fit {
		names = append(names, fmt.Sprintf("%d,%d", f.cluster, f.slots))
	}
	k := slices.Index(names, wanted)
	if k < 0 {
		return nil, fmt.Errorf("%s is %q, but this GPU and model allow only %q", FormVariable, wanted, append(names, "steps"))
	}
	return fit[k : k+1], nil
}

// cycles estimates the clock cycles of the forward pass. In each time step, a thread computes dot products of length H,
// and the multiprocessor reads their operands one warp at a time. Each time step also has a fixed overhead.
func (f form) cycles(l Limits, hidden, sequences, rows, longest int) int {
	warps := f.threads() / 32
	slots := f.slots * min(l.clusters(f.cluster), (sequences+f.slots-1)/f.slots)
	tick := hidden * max(f.slots*((warps+3)/4), warps*(2+(f.slots+7)/8))
	if f.precision == BF16 {
		tick /= 8
	}
	inTurn := (sequences + slots - 1) / slots * rows / sequences
	return max(longest, inTurn) * (tick + 2000)
}

// chooseForm returns the form with the fewest estimated cycles for a wave, or the zero form if fit is empty.
func chooseForm(fit []form, l Limits, hidden, sequences, rows, longest int) (best form) {
	bestCycles := 0
	for _, f := range fit {
		if c := f.cycles(l, hidden, sequences, rows, longest); best.cluster == 0 || c < bestCycles {
			best = f
			bestCycles = c
		}
	}
	return best
}
