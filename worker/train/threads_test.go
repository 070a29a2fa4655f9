package train

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/worker/budget"
	"cohort/worker/cores"
	"cohort/worker/model"
	"cohort/worker/train/traintest"
)

// crowdedEngine lets another task reserve a different number of cores after each step, and records the threads of its steps.
type crowdedEngine struct {
	model.Engine
	pool    *cores.Pool
	other   *cores.Share
	path    cpu.Path
	threads int
	steps   int
	used    map[int]bool
}

func (e *crowdedEngine) Path() cpu.Path { return e.path }

func (e *crowdedEngine) SetThreads(threads int) {
	e.threads = threads
	e.Engine.(model.Resizable).SetThreads(threads)
}

func (e *crowdedEngine) FreeIdleThreads() { e.Engine.(model.Resizable).FreeIdleThreads() }

func (e *crowdedEngine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	e.used[e.threads] = true
	e.steps++
	e.other.Release()
	e.other = e.pool.Reserve([]int{15, 0, 14, 13}[e.steps%4], 0)
	return e.Engine.Update(p, m, v, a, lazy)
}

func threadsRound(t *testing.T) *round {
	t.Helper()
	r := newRound(t, 1, traintest.NewStudents(40))
	r.students.WithItems(t, r.blobs)
	return r
}

// trainCrowded trains on a worker with 16 cores. It returns the hash of the weights, and the numbers of threads that the steps had.
func trainCrowded(t *testing.T, s wire.TrainSettings, path cpu.Path) (weights string, threads []int) {
	t.Helper()
	pool := cores.NewPool(16)
	engine := &crowdedEngine{pool: pool, other: pool.Reserve(15, 0), path: path, used: map[int]bool{}}
	r := threadsRound(t)
	r.share = pool.Reserve(1, 0)
	var trained *member
	errs := r.runChanged(s, func(_ int, m *member) {
		engine.Engine = m.j.engine
		m.j.engine = engine
		trained = m
	})
	if errs[0] != nil {
		t.Fatal(errs[0])
	}
	return trained.st.BestHash, slices.Sorted(maps.Keys(engine.used))
}

func TestTrain_GivesTheUsualHashWhileItsThreadsChange(t *testing.T) {
	t.Parallel()
	bf16 := traintest.Settings()
	bf16.Train.Precision = "bf16"
	bf16.Train.GPU = "none"
	graph := traintest.Settings()
	graph.Model.Engine = model.EngineGraph
	for name, s := range map[string]wire.TrainSettings{"dkt": traintest.Settings(), "bf16": bf16, "graph": graph, jobfile.ReKT: traintest.ReKT()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := decode(t, mustRun(t, threadsRound(t), s)[0]).Weights
			got, threads := trainCrowded(t, s, cpu.Best())
			if got != want {
				t.Errorf("got the weights %s, want %s", got, want)
			}
			if diff := cmp.Diff([]int{1, 2, 3, 4}, threads); diff != "" {
				t.Errorf("threads of steps with 16 sequences (-want +got):\n%s", diff)
			}
		})
	}
}

func TestTrain_NeverResizesTheEngineOfAGPU(t *testing.T) {
	t.Parallel()
	if _, threads := trainCrowded(t, traintest.Settings(), model.PathGPU); !slices.Equal(threads, []int{0}) {
		t.Errorf("got the threads %v, want the engine never to be resized", threads)
	}
}

// borrowingEngine claims to be on a GPU, and records the most cores that its task had during a step and during a validation.
type borrowingEngine struct {
	model.Engine
	share                *cores.Share
	inStep, inValidation int
}

func (*borrowingEngine) Path() cpu.Path { return model.PathGPU }

func (e *borrowingEngine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	e.inStep = max(e.inStep, e.share.Cores())
	return e.Engine.Update(p, m, v, a, lazy)
}

func (e *borrowingEngine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	e.inValidation = max(e.inValidation, e.share.Cores())
	return e.Engine.Logits(seqs, z)
}

func TestTrain_BorrowsCoresOnAGPUOnlyToValidate(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(120))
	r.share = cores.NewPool(16).Reserve(1, 0)
	engine := &borrowingEngine{share: r.share}
	errs := r.runChanged(traintest.Settings(), func(_ int, m *member) {
		engine.Engine = m.j.engine
		m.j.engine = engine
		m.j.hasCheckedGPU = true // the check computes a step on all cores
	})
	if errs[0] != nil {
		t.Fatal(errs[0])
	}
	if engine.inStep != 1 {
		t.Errorf("a step had %d cores, want 1", engine.inStep)
	}
	if engine.inValidation < 2 {
		t.Errorf("a validation had %d cores, want several", engine.inValidation)
	}
}

// squeezedEngine lets another task reserve all memory during the second step, and records how many threads have scratch memory.
type squeezedEngine struct {
	model.Engine
	memory             *budget.Budget
	release            func()
	threads, allocated int
	allocatedByStep    []int
}

func (e *squeezedEngine) SetThreads(threads int) {
	e.threads = threads
	e.allocated = max(e.allocated, threads)
	e.Engine.(model.Resizable).SetThreads(threads)
}

func (e *squeezedEngine) FreeIdleThreads() {
	e.allocated = e.threads
	e.Engine.(model.Resizable).FreeIdleThreads()
}

func (e *squeezedEngine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	e.allocatedByStep = append(e.allocatedByStep, e.allocated)
	switch len(e.allocatedByStep) {
	case 1:
		e.release = e.memory.ReserveTask(1 << 30)
	case 2:
		e.release()
	}
	return e.Engine.Update(p, m, v, a, lazy)
}

func TestTrain_FreesItsThreadsWhileAnotherTaskNeedsTheMemory(t *testing.T) {
	t.Parallel()
	graph := traintest.Settings()
	graph.Model.Engine = model.EngineGraph
	for name, s := range map[string]wire.TrainSettings{"dkt": traintest.Settings(), "graph": graph, jobfile.ReKT: traintest.ReKT()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := threadsRound(t)
			r.share = cores.NewPool(4).Reserve(1, 0)
			r.memory = budget.New(1 << 30)
			engine := &squeezedEngine{memory: r.memory}
			var trained *member
			errs := r.runChanged(s, func(_ int, m *member) {
				engine.Engine = m.j.engine
				m.j.engine = engine
				trained = m
			})
			if errs[0] != nil {
				t.Fatal(errs[0])
			}
			if diff := cmp.Diff([]int{4, 1, 4}, engine.allocatedByStep[:3]); diff != "" {
				t.Errorf("threads with scratch memory in the first steps (-want +got):\n%s", diff)
			}
			want := decode(t, mustRun(t, threadsRound(t), s)[0]).Weights
			if got := trained.st.BestHash; got != want {
				t.Errorf("got the weights %s, want %s", got, want)
			}
		})
	}
}
