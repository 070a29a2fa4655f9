package cuda

import "testing"

// h100Limits returns the published limits of an H100.
func h100Limits() Limits {
	return Limits{Processors: 132, Clusters: [4]int{132, 66, 30, 15}, Shared: 227 << 10, Memory: 64 << 30}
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
