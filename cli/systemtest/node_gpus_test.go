package systemtest

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestNodeList_ShowsGPUReadings(t *testing.T) {
	t.Parallel()
	l4 := wire.GPU{Name: "L4", MemoryMB: 24 << 10}
	readings := []wire.GPUUse{
		{UtilizationPercent: new(int64(0)), TemperatureCelsius: new(int64(34))},
		{MemoryBytes: new(int64(5 << 30))},
	}
	_, url := newFake(t, map[string][]any{"GET /v1/nodes": {[]wire.NodeView{
		{Node: wire.Node{ID: "new", GPUs: []wire.GPU{l4, l4}}, GPUUse: readings},
		{Node: wire.Node{ID: "old", GPUs: []wire.GPU{l4}}},
	}}})

	o := cohort(t, "", nil, "node", "list", "--addr", url)
	_, got, _ := strings.Cut(o.out, "\n\n")
	want := `WORKER  GPU  NAME  UTILIZATION  MEMORY IN USE        TEMPERATURE
new     0    L4    0 %          -                    34 °C
new     1    L4    -            5.0 GiB of 24.0 GiB  -
old     0    L4    -            -                    -
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("table of GPUs (-want +got):\n%s", diff)
	}

	o = cohort(t, "", nil, "node", "list", "-q", "--addr", url)
	if o.out != "new\nold\n" {
		t.Errorf("output with -q = %q, want only the IDs", o.out)
	}
}

func TestNodeStatus_ShowsGPUAllocation(t *testing.T) {
	t.Parallel()
	n := wire.NodeView{Node: wire.Node{ID: "w", GPUs: []wire.GPU{{Name: "L4"}}}}
	n.Resources.GPUs[0] = 100
	n.Used.GPUs[0] = 25
	_, url := newFake(t, map[string][]any{"GET /v1/nodes/w": {n}})
	o := cohort(t, "", nil, "node", "status", "w", "--addr", url)
	if want := "25 % allocated"; !strings.Contains(o.out, want) {
		t.Errorf("got %+v, want the text %q", o, want)
	}
}
