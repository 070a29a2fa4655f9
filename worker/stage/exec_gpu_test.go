//go:build linux

package stage

import (
	"os"
	"testing"

	"cohort/coordinator/wire"
)

func TestExec_ShowsNoGPUThatOthersMayReserve(t *testing.T) {
	const unset = "unset"
	for name, c := range map[string]struct {
		workerSees   string
		reservesGPUs bool
		env          []string
		granted      wire.GPUs
		want         string
	}{
		"no reservation":     {workerSees: unset, reservesGPUs: true, want: "-1 /mps"},
		"restricted worker":  {workerSees: "4,2", reservesGPUs: true, want: "-1 /mps"},
		"reservation":        {workerSees: "4,2", reservesGPUs: true, granted: wire.GPUs{0, 50}, want: "2 PCI_BUS_ID /mps"},
		"job's choice":       {workerSees: unset, reservesGPUs: true, env: []string{"CUDA_VISIBLE_DEVICES=0,1"}, want: "0,1 /mps"},
		"no offer":           {workerSees: unset, want: "unset /mps"},
		"no offer, some GPU": {workerSees: "4,2", want: "4,2 PCI_BUS_ID /mps"},
		"no offer, no GPU":   {workerSees: "", want: "-1 /mps"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("CUDA_DEVICE_ORDER", "PCI_BUS_ID")
			t.Setenv("CUDA_MPS_PIPE_DIRECTORY", "/mps")
			t.Setenv("CUDA_VISIBLE_DEVICES", c.workerSees)
			if c.workerSees == unset {
				if err := os.Unsetenv("CUDA_VISIBLE_DEVICES"); err != nil {
					t.Fatal(err)
				}
			}
			runner := newCommandRunner(t)
			runner.env.ReservesGPUs = c.reservesGPUs
			s := script(`echo ${CUDA_VISIBLE_DEVICES-unset} $CUDA_DEVICE_ORDER $CUDA_MPS_PIPE_DIRECTORY`)
			s.Env = c.env
			if got := runner.printed(s, wire.Resources{GPUs: c.granted}); got != c.want {
				t.Errorf("the CUDA variables are %q, want %q", got, c.want)
			}
		})
	}
}
