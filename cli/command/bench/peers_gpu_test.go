package bench

import (
	"strings"
	"testing"

	"cohort/bench"
	"cohort/cli/session"
)

func TestPrintGPUPeers_MarksTheFastestPeerAndNamesFailures(t *testing.T) {
	var out strings.Builder
	p := &program{&session.Session{Out: &session.Sink{W: &out}, Format: "table"}}
	v := bench.Versus{Event: "step", Label: "tuned PyTorch, tf32", Code: "PyTorch 9", Ratio: bench.Spread{Median: 3, Min: 2, Max: 4}}
	v.GPUVersus = &bench.GPUVersus{Batch: 64, Time: bench.Spread{Median: 4.5}, OwnTime: bench.Spread{Median: 1.5}, Fastest: true}
	failure := bench.RaceFailure{Event: "epoch", Batch: 256, Name: "torch-bf16", Reason: "no capture"}
	if err := p.printGPUPeers([]bench.Versus{v}, []bench.RaceFailure{failure}); err != nil {
		t.Fatal(err)
	}
	got := out.String()
	for _, want := range []string{"tf32 *", "1.500", "4.500", "3.00 (2.00 to 4.00)", "PyTorch 9", "torch-bf16", "no capture"} {
		if !strings.Contains(got, want) {
			t.Errorf("got:\n%s\nwant it to contain %q", got, want)
		}
	}
}
