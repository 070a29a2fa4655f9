package bench

import (
	"bufio"
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/kernels"
)

const fakeReKTPeerArgument = "fake-rekt-peer"

// runFakeReKTPeer acts as a competitor whose check gives the content of traceFile, and whose epochs take 2 seconds. It
// returns the exit code.
func runFakeReKTPeer(traceFile, dir string) int {
	for _, name := range []string{"meta.json", "weights.f32", "answers.i32"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			return 1
		}
	}
	trace, err := os.ReadFile(traceFile)
	if err != nil {
		return 1
	}
	fmt.Fprintln(os.Stdout, "a fake")
	for s := bufio.NewScanner(os.Stdin); s.Scan(); {
		if s.Text() == "check" && os.WriteFile(filepath.Join(dir, "trace.f32"), trace, 0o600) != nil {
			return 1
		}
		fmt.Fprintln(os.Stdout, `{"seconds": 2, "loss": 0.5}`)
	}
	return 0
}

// fakeReKTRace returns a small race with a competitor that reports cohort's own trace, after edit has changed it.
func fakeReKTRace(t *testing.T, edit func(trace *rektTrace, s kernels.Shape)) *ReKTRace {
	t.Helper()
	const batch = 2
	load := Ragged(32).ReKT(20)
	load.Shape.Skills = 5
	load.Steps = 4
	own, err := newReKTRunner(load, batch, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer own.close()
	trace, err := traceReKTSteps(t.Context(), own.epoch, own.engine)
	if err != nil {
		t.Fatal(err)
	}
	edit(&trace, load.Shape)
	dir := t.TempDir()
	if err := writeBinary(dir, "trace", slices.Concat(trace.losses, trace.weights)); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	fake := Peer{Name: "fake", Command: []string{self, fakeReKTPeerArgument, filepath.Join(dir, "trace")}}
	return &ReKTRace{Load: load, Batches: []int{batch}, Threads: 1, Peer: fake}
}

func TestReKTRace_AlternatesRoundsAndReportsRatios(t *testing.T) {
	var lines bytes.Buffer
	race := fakeReKTRace(t, func(*rektTrace, kernels.Shape) {})
	_, all, err := race.Run(t.Context(), 2, &lines)
	if err != nil || len(all) != 1 {
		t.Fatalf("got %+v and error %v, want one comparison", all, err)
	}
	v := all[0]
	if v.Event != "rekt/B=2" || v.Code != "a fake" || v.Loss != 0.5 || math.Abs(v.Want-math.Ln2) > 0.1 || len(v.Ratio.Samples) != 2 {
		t.Errorf("got %+v, want two rounds of rekt/B=2 with the losses 0.5 and about ln 2", v)
	}
	for k, ratio := range v.Ratio.Samples {
		if want := v.Own.Samples[k] / v.Rates.Samples[k]; math.Abs(ratio/want-1) > 1e-9 {
			t.Errorf("round %d: got the ratio %g, want %g", k, ratio, want)
		}
	}
	var names []string
	for line := range strings.Lines(lines.String()) {
		if name, ok := strings.CutPrefix(line, "BenchmarkRace/rekt/B=2/"); ok {
			names = append(names, strings.Fields(name)[0])
		}
	}
	if diff := cmp.Diff([]string{"cohort", "fake", "cohort", "fake"}, names); diff != "" {
		t.Errorf("order of the runs (-want +got):\n%s", diff)
	}
}

func TestReKTRace_RejectsDifferentResults(t *testing.T) {
	for want, edit := range map[string]func(*rektTrace, kernels.Shape){
		"the loss of step 8":        func(r *rektTrace, _ kernels.Shape) { r.losses[7] *= 1.001 },
		"the loss of step 1 is NaN": func(r *rektTrace, _ kernels.Shape) { r.losses[0] = float32(math.NaN()) },
		"tensor Ei differs":         func(r *rektTrace, s kernels.Shape) { clear(r.weights[s.Skills*s.Hidden:][:s.Hidden]) },
		"tensor b differs":          func(r *rektTrace, _ kernels.Shape) { r.weights[len(r.weights)-1] = float32(math.NaN()) },
		"trace.f32 has":             func(r *rektTrace, _ kernels.Shape) { r.weights = r.weights[1:] },
	} {
		_, _, err := fakeReKTRace(t, edit).Run(t.Context(), 1, &bytes.Buffer{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}

func TestAppendAnswerRows_ListsEveryAnswer(t *testing.T) {
	c := rektConfig(kernels.Shape{Skills: 5})
	q := kernels.Sequence{In: []int32{5 + 3, 4}, Ask: []int32{4, 2}, Right: []uint8{0, 1}, Items: []int32{7, 8, 9}}
	var got [][]int32
	for row := range slices.Chunk(appendAnswerRows(nil, c, 6, &q), 5) {
		got = append(got, row[:4])
	}
	want := [][]int32{{6, 3, 7, 1}, {6, 4, 8, 0}, {6, 2, 9, 1}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("position, skill, item and outcome (-want +got):\n%s", diff)
	}
}

func TestAppendAnswerRows_HidesATenthOfTheItems(t *testing.T) {
	load := Dense(32).ReKT(20)
	answers, hidden := 0, 0
	for _, q := range load.sequences(50) {
		for row := range slices.Chunk(appendAnswerRows(nil, rektConfig(load.Shape), 0, &q), 5) {
			answers++
			hidden += int(row[4])
		}
	}
	if fraction := float64(hidden) / float64(answers); math.Abs(fraction-0.1) > 0.01 {
		t.Errorf("got %d hidden items in %d answers, want a tenth", hidden, answers)
	}
}
