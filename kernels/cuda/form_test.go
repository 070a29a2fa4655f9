package cuda

import "testing"

// h100Limits returns the published limits of an H100.
func h100Limits() Limits {
	return Limits{Processors: 132, Clusters: [4]int{132, 66, 30, 15}, Shared: 227 << 10, Memory: 64 << 30, HasBF16: true}
}

func TestChooseForm_RunsWholeBatchConcurrentlyOnH100(t *testing.T) {
	h100 := h100Limits()
	for _, p := range []Precision{FP32, BF16} {
		for _, hidden := range []int{50, 100, 128, 200, 256} {
			for _, batch := range []int{64, 128, 256} {
				f := chooseForm(fittingForms(h100, p, hidden), h100, hidden, batch, batch*200, 200)
				if f.cluster == 0 || h100.clusters(f.cluster)*f.slots < batch {
					t.Errorf("%s, H = %d, %d sequences: %+v", p, hidden, batch, f)
				}
			}
		}
	}
}

func TestFittingForms_RespectsSharedMemoryInBF16WithoutClusters(t *testing.T) {
	for name, c := range map[string]struct{ shared, widest int }{
		"A10 and L4": {shared: 99 << 10, widest: 96},
		"A100":       {shared: 163 << 10, widest: 104},
	} {
		limits := Limits{Processors: 58, Clusters: [4]int{58}, Shared: c.shared, HasBF16: true}
		for hidden := 1; hidden <= 256; hidden++ {
			got := len(fittingForms(limits, BF16, hidden)) > 0
			if want := hidden <= c.widest; got != want {
				t.Errorf("%s: %d units fit a fused kernel = %v, want %v", name, hidden, got, want)
			}
		}
	}
}
