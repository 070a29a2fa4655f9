package bench

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/kernels"
)

const fakeGPUPeerArgument = "fake-gpu-peer"

// runFakeGPUPeer acts as gpu.py. Its runs take 2 seconds and have the given loss, except that bf16 fails, fp16 has
// another loss, and tf32 fails in its second run.
func runFakeGPUPeer(loss string) int {
	fmt.Fprintln(os.Stdout, "a fake")
	runs := map[string]int{}
	for s := bufio.NewScanner(os.Stdin); s.Scan(); {
		mode := strings.Fields(s.Text())[2]
		runs[mode]++
		switch {
		case mode == "bf16", mode == "tf32" && runs[mode] == 2:
			fmt.Fprintln(os.Stdout, `{"error": "capture failed"}`)
		case mode == "fp16":
			fmt.Fprintln(os.Stdout, `{"seconds": 2, "loss": 9}`)
		default:
			fmt.Fprintf(os.Stdout, `{"seconds": 2, "loss": %s}`+"\n", loss)
		}
	}
	return 0
}

// smallDKTWorkloads returns a workload of two timed steps and a workload of an epoch.
func smallDKTWorkloads(t *testing.T, batch int) []GPUWorkload {
	t.Helper()
	r, err := NewRace(t.Context(), log(t), 6, Hardware{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	workloads, err := DKTWorkloads(r.Epoch, []int{batch}, 2)
	if err != nil {
		t.Fatal(err)
	}
	return workloads
}

// runWithFakeGPUPeer runs three rounds of steps, and returns the comparisons and the reason for each failure.
func runWithFakeGPUPeer(t *testing.T, loss float64) ([]Versus, map[string]string, error) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	failures := map[string]string{}
	r := GPURace{
		Workloads: smallDKTWorkloads(t, 8)[:1],
		On:        Hardware{Threads: 1},
		Peer:      Peer{Name: "fake", Command: []string{self, fakeGPUPeerArgument, fmt.Sprint(loss)}},
		OnFailure: func(f RaceFailure) { failures[f.Name] = f.Reason },
	}
	_, all, err := r.Run(t.Context(), 3, io.Discard)
	return all, failures, err
}

// stepLoss returns cohort's loss in the workload of runWithFakeGPUPeer.
func stepLoss(t *testing.T) float64 {
	t.Helper()
	w := smallDKTWorkloads(t, 8)[0]
	var engines gpuEngines
	defer engines.close()
	n, err := engines.open(w.epoch.Config.Shape, Hardware{Threads: 1})
	if err != nil {
		t.Fatal(err)
	}
	result, err := w.train(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	return result.Loss
}

func TestGPURace_LosesOnlyTheRowsOfFailedModes(t *testing.T) {
	all, failures, err := runWithFakeGPUPeer(t, stepLoss(t))
	if err != nil {
		t.Fatal(err)
	}
	milliseconds := map[string][]float64{}
	for _, v := range all {
		milliseconds[v.Peer] = v.Time.Samples
	}
	want := map[string][]float64{
		"torch-fp32":            {1000, 1000, 1000},
		"torch-fp16-persistent": {1000, 1000, 1000},
		"torch-typical":         {1000, 1000},
	}
	if diff := cmp.Diff(want, milliseconds); diff != "" {
		t.Errorf("milliseconds per step (-want +got):\n%s", diff)
	}
	for name, want := range map[string]string{"torch-bf16": "capture failed", "torch-tf32": "capture failed", "torch-fp16": "9.000000"} {
		if got := failures[name]; !strings.Contains(got, want) {
			t.Errorf("failure of %s = %q, want it to contain %q", name, got, want)
		}
	}
}

func TestGPURace_FailsIfNoModeAgrees(t *testing.T) {
	_, failures, err := runWithFakeGPUPeer(t, 0.1)
	if err == nil {
		t.Error("got no error, want an error")
	}
	if len(failures) != len(dktModes()) {
		t.Errorf("got the failures %v, want %d", failures, len(dktModes()))
	}
}

func TestCompareOutcomes_ChecksLossAndAUC(t *testing.T) {
	want := outcome{Loss: 0.5, AUC: 0.7}
	for _, test := range []struct {
		name, precision string
		got             outcome
		agrees          bool
	}{
		{name: "rounding in fp32", precision: "fp32", got: outcome{Loss: 0.5001, AUC: 0.7001}, agrees: true},
		{name: "another loss in fp32", precision: "fp32", got: outcome{Loss: 0.503, AUC: 0.7}},
		{name: "rounding in bf16", precision: "bf16", got: outcome{Loss: 0.503, AUC: 0.703}, agrees: true},
		{name: "another AUC", precision: "bf16", got: outcome{Loss: 0.5, AUC: 0.68}},
		{name: "no number", precision: "fp16", got: outcome{Loss: math.NaN(), AUC: 0.7}},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := compareOutcomes(test.got, want, torchMode{precision: test.precision})
			if agrees := err == nil; agrees != test.agrees {
				t.Errorf("got the error %v, want agreement = %t", err, test.agrees)
			}
		})
	}
}

func TestMarkFastest_ComparesFP32OnlyWithFP32AndTF32(t *testing.T) {
	for own, want := range map[string][]string{"fp32": {"tf32"}, "bf16": {"fp16"}} {
		var all []Versus
		for precision, ms := range map[string]float64{"fp32": 4, "tf32": 3, "fp16": 1, "bf16": 2} {
			all = append(all, Versus{GPUVersus: &GPUVersus{Precision: precision, OwnPrecision: own, Time: Spread{Median: ms}}})
		}
		markFastest(all)
		var got []string
		for _, v := range all {
			if v.Fastest {
				got = append(got, v.Precision)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("fastest peers of cohort in %s = %v, want %v", own, got, want)
		}
	}
}

func TestBatchByLength_KeepsTheIncompleteBatchLast(t *testing.T) {
	var seqs []kernels.Sequence
	for _, length := range []int{4, 9, 1, 7, 3, 8, 2, 6, 5} {
		seqs = append(seqs, kernels.Sequence{In: make([]int32, length)})
	}
	var answers []int
	for batch := range slices.Chunk(batchByLength(seqs, 2), 2) {
		answers = append(answers, countAnswers(batch))
	}
	slices.Sort(answers[:4])
	if want := []int{3 + 2, 5 + 4, 7 + 6, 9 + 8, 1}; !slices.Equal(answers, want) {
		t.Errorf("answers per batch = %v, want %v", answers, want)
	}
}

// The race itself compares the losses, dkt's AUC and rekt's weights. This test also requires closer losses for dkt.
func TestGPURace_PyTorchAgreesWithCohortOnTheCPU(t *testing.T) {
	python := os.Getenv("COHORT_TEST_PYTHON")
	if python == "" {
		t.Skip("set COHORT_TEST_PYTHON to a Python interpreter that has PyTorch and NumPy")
	}
	load := Ragged(32).ReKT(50)
	load.Shape.Skills = 5
	load.Steps = 10
	rekt, err := ReKTWorkloads(load, []int{4}, checkedSteps)
	if err != nil {
		t.Fatal(err)
	}
	r := GPURace{
		Workloads: append(smallDKTWorkloads(t, 7), rekt...),
		On:        Hardware{Threads: 1},
		Peer:      GPUPeer("peers", python, true),
		OnFailure: func(f RaceFailure) { t.Errorf("got the failure %+v, want none", f) },
	}
	_, all, err := r.Run(t.Context(), 1, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if want := 2*len(dktModes()) + len(rektModes()); len(all) != want {
		t.Errorf("got %d comparisons, want %d", len(all), want)
	}
	tolerances := map[string]float64{"fp32": 1e-5, "tf32": 1e-5, "fp16": 1e-4, "bf16": 1e-3} // the CPU computes tf32 in fp32
	for _, v := range all {
		t.Logf("%s, %s: loss %.6f, cohort %.6f; AUC %.5f, cohort %.5f", v.Event, v.Peer, v.Loss, v.Want, v.AUC, v.OwnAUC)
		if v.Event != rektEvent && math.Abs(v.Loss-v.Want) > tolerances[v.Precision] { // rekt's timed runs use dropout
			t.Errorf("%s, %s: loss = %.6f, want %.6f", v.Event, v.Peer, v.Loss, v.Want)
		}
	}
}
