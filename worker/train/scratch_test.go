package train

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/worker/model"
	"cohort/worker/task"
)

// unusedReduction is the reduction of a single member, which Gradients does not start.
type unusedReduction struct{ kernels.Reduction }

func (unusedReduction) Seat() (rank, size int) { return 0, 1 }

func liveHeapBytes() int64 {
	runtime.GC()
	runtime.GC() // empties every sync.Pool
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// randomSequences returns n sequences of the given number of answers.
func randomSequences(s kernels.Shape, n, answers int) []kernels.Sequence {
	r := rand.New(rand.NewPCG(1, 2))
	draw := func(count, limit int) (ids []int32) {
		for range count {
			ids = append(ids, r.Int32N(int32(limit)))
		}
		return ids
	}
	seqs := make([]kernels.Sequence, n)
	for k := range seqs {
		skills := draw(answers, s.Skills)
		seqs[k] = kernels.Sequence{ID: uint32(k), In: skills[:answers-1], Ask: skills[1:], Right: make([]uint8, answers-1)}
		if s.ReadsItems() {
			seqs[k].Items = draw(answers, s.Items)
		}
	}
	return seqs
}

// measureThreadBytes computes gradients on two threads, and returns the memory that removing the second thread frees.
func measureThreadBytes(t *testing.T, s kernels.Shape, m jobfile.ModelSpec, window int, seqs []kernels.Sequence) int64 {
	t.Helper()
	e, err := NewEngine(task.Env{Cores: 2}, wire.Assignment{}, s, m, jobfile.TrainSpec{}, window)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close() //nolint:errcheck // the engine has no unsaved state
	moments := make([]float32, s.ParamCount())
	if err := e.Begin(kernels.InitParams(s, 1), moments, moments, seqs); err != nil {
		t.Fatal(err)
	}
	if err := e.Gradients(seqs, kernels.Dropout{Rate: 0.1}, unusedReduction{}); err != nil {
		t.Fatal(err)
	}
	before := liveHeapBytes()
	e.(model.Resizable).SetThreads(1)
	e.(model.Resizable).FreeIdleThreads()
	return before - liveHeapBytes()
}

func TestThreadBytes_CoversTheMemoryOfAThread(t *testing.T) {
	for _, c := range []struct {
		model          jobfile.ModelSpec
		skills, window int
	}{
		{jobfile.ModelSpec{Kind: jobfile.ReKT, Hidden: 32}, 100, 200},
		{jobfile.ModelSpec{Kind: jobfile.ReKT, Hidden: 128}, 2000, 200},
		{jobfile.ModelSpec{Embed: 200, Hidden: 200, Layers: 1}, 100, 200},
		{jobfile.ModelSpec{Embed: 32, Hidden: 64, Layers: 2}, 2000, 400},
		{jobfile.ModelSpec{Embed: 32, Hidden: 64, Layers: 1, Engine: model.EngineGraph, Cell: "lstm"}, 100, 18},
	} {
		kind, err := kindOf(c.model.Kind)
		if err != nil {
			t.Fatal(err)
		}
		shape := kind.Shape(c.model, model.Data{Skills: c.skills, Items: 10 * c.skills})
		seqs := randomSequences(shape, 24, windowsOf(kind, c.window)*c.window)
		measured := measureThreadBytes(t, shape, c.model, c.window, seqs)
		if got := ThreadBytes(shape, c.model, c.window); got < measured || got > 2*measured {
			t.Errorf("%+v: got an estimate of %d bytes, want one to two times %d", shape, got, measured)
		}
	}
}
