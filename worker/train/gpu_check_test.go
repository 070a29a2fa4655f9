package train

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/kernels/vector"
	"cohort/worker/model"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// fakeGPU is a CPU engine that claims to be a GPU, and can compute wrongly.
type fakeGPU struct {
	model.Engine
	sumMask     int64 // the bits that are wrong in the first gradient sum
	wrongUpdate bool  // Update changes a weight
	overflows   bool  // Gradients reports an overflow

	// onGradients observes the calls of Gradients. It may be nil.
	onGradients func(kernels.Dropout, kernels.Reduction)
}

func (*fakeGPU) Path() vector.Path { return model.PathGPU }

func (g *fakeGPU) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	if g.onGradients != nil {
		g.onGradients(d, r)
	}
	if g.overflows {
		return &kernels.NonFiniteError{Tensor: "logit"}
	}
	return g.Engine.Gradients(seqs, d, r)
}

func (g *fakeGPU) Reduce(r kernels.Reduction) error {
	return g.Engine.Reduce(flippingReduction{Reduction: r, mask: g.sumMask})
}

func (g *fakeGPU) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	err := g.Engine.Update(p, m, v, a, lazy)
	if g.wrongUpdate {
		p.Data[0]++
	}
	return err
}

// flippingReduction flips bits in the first entry of each vector.
type flippingReduction struct {
	kernels.Reduction
	mask int64
}

func (r flippingReduction) Start(v []int64) {
	v[0] ^= r.mask
	r.Reduction.Start(v)
}

// useFakeGPU replaces a job's engine with gpu.
func useFakeGPU(j *Job, gpu fakeGPU) {
	gpu.Engine = j.engine
	j.engine = &gpu
}

// withFault returns a function that opens an engine like open, but with the given fault.
func withFault(open func() (closingNetwork, error), fault fakeGPU) func() (closingNetwork, error) {
	return func() (closingNetwork, error) {
		engine, err := open()
		fault.Engine, _ = engine.(model.Engine)
		return &fault, err
	}
}

// openTestJob opens a job that is closed when the test ends. If device is not nil, the job uses it as its GPU.
func openTestJob(t *testing.T, s wire.TrainSettings, device cuda.Device) *Job {
	t.Helper()
	r := newAuditedRound(t, 1)
	env := r.env(0)
	a := r.assignment(0, s)
	if device != nil {
		a.Task.Granted.GPUs[0] = 100
		env.GPU = func(cuda.Options) (cuda.Device, error) { return device, nil }
	}
	j, err := Open(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(j.Close)
	return j
}

// blamed returns what an error blames for a wrong result: "gpu", "worker" or "".
func blamed(err error) string {
	if _, ok := errors.AsType[*task.WrongGPUError](err); ok {
		return "gpu"
	}
	if _, ok := errors.AsType[*task.WrongArithmeticError](err); ok {
		return "worker"
	}
	return ""
}

func TestCheckGPU_BlamesTheFaultyPart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		gpu, cpu fakeGPU
		want     string
	}{
		"healthy":                {},
		"lowest bit of a sum":    {gpu: fakeGPU{sumMask: 1}, want: "gpu"},
		"wrong update":           {gpu: fakeGPU{wrongUpdate: true}, want: "gpu"},
		"overflow on the GPU":    {gpu: fakeGPU{overflows: true}, want: "gpu"},
		"overflow on both":       {gpu: fakeGPU{overflows: true}, cpu: fakeGPU{overflows: true}},
		"wrong CPU kernels":      {cpu: fakeGPU{sumMask: 1}, want: "worker"},
		"three different values": {gpu: fakeGPU{sumMask: 1}, cpu: fakeGPU{sumMask: 2}, want: "worker"},
	} {
		for kind, s := range map[string]wire.TrainSettings{"dkt": traintest.Settings(), "rekt": traintest.ReKT()} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				j := openTestJob(t, s, nil)
				useFakeGPU(j, c.gpu)
				j.arithmetic.cpu = withFault(j.arithmetic.cpu, c.cpu)
				st := dkt.NewState(j.config)
				err := j.checkGPU(t.Context(), st, dkt.Member{Size: 1})
				if c.want == "" && err != nil {
					t.Fatalf("error = %v, want none", err)
				}
				if got := blamed(err); got != c.want {
					t.Errorf("blamed = %q (%v), want %q", got, err, c.want)
				}
				if DiscardsState(err) {
					t.Errorf("%v discards the stage's state, want it kept", err)
				}
				if diff := cmp.Diff(dkt.NewState(j.config), st); diff != "" {
					t.Errorf("state (-before +after):\n%s", diff)
				}
			})
		}
	}
}

func TestArithmeticOf_OpensFastestAndPortableKernels(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), kerneltest.GPU(t, false))
	var got []vector.Path
	for _, open := range []func() (closingNetwork, error){j.arithmetic.cpu, j.arithmetic.reference} {
		opened, err := open()
		if err != nil {
			t.Fatal(err)
		}
		engine, _ := opened.(model.Engine)
		got = append(got, engine.Path())
		if err := engine.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if want := []vector.Path{vector.Best(), vector.Portable}; !slices.Equal(got, want) {
		t.Errorf("kernels = %q, want %q", got, want)
	}
}

func TestCheckGPU_RunsOncePerTask(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), nil)
	computed := 0
	useFakeGPU(j, fakeGPU{onGradients: func(kernels.Dropout, kernels.Reduction) { computed++ }})
	for range 2 {
		if err := j.checkGPU(t.Context(), dkt.NewState(j.config), dkt.Member{Size: 1}); err != nil {
			t.Fatal(err)
		}
	}
	if computed != 1 {
		t.Errorf("computed %d steps, want 1", computed)
	}
}

func TestCheckGPU_StopsBetweenEnginesIfCancelled(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), nil)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	useFakeGPU(j, fakeGPU{onGradients: func(kernels.Dropout, kernels.Reduction) { cancel() }})
	if err := j.checkGPU(ctx, dkt.NewState(j.config), dkt.Member{Size: 1}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestCheckGPU_UsesDropoutAndReadsSumsOfLoneMember(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), nil)
	var dropout kernels.Dropout
	var members int
	useFakeGPU(j, fakeGPU{onGradients: func(d kernels.Dropout, r kernels.Reduction) {
		dropout = d
		_, members = r.Seat()
	}})
	st := dkt.NewState(j.config)
	st.Epoch = 2
	if err := j.checkGPU(t.Context(), st, dkt.Member{Size: 1}); err != nil {
		t.Fatal(err)
	}
	if want := (kernels.Dropout{Seed: 42, Epoch: 2, Rate: 0.1}); dropout != want {
		t.Errorf("dropout = %+v, want %+v", dropout, want)
	}
	if members != 2 {
		t.Errorf("members = %d, want 2, so that the sums leave the GPU", members)
	}
}

func TestCheckGPU_AcceptsHealthyGPU(t *testing.T) {
	t.Parallel()
	device := kerneltest.GPU(t, false)
	for name, change := range map[string]func(*wire.TrainSettings){
		"rekt":         func(s *wire.TrainSettings) { s.Model = traintest.ReKT().Model },
		"two layers":   func(s *wire.TrainSettings) { s.Model.Layers = 2 },
		"no embedding": func(s *wire.TrainSettings) { s.Model.Embed = jobfile.Direct },
		"accumulation": func(s *wire.TrainSettings) { s.Train.Accumulate = 2 },
		"weight decay": func(s *wire.TrainSettings) {
			s.Train.Optimizer = "adamw"
			s.Train.WeightDecay = 0.1
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := traintest.Settings()
			s.Train.Batch = 2 // the step lacks some rows of the weights
			change(&s)
			j := openTestJob(t, s, device)
			st := dkt.NewState(j.config)
			st.Epoch = s.Train.Epochs // a task may resume after the last epoch
			for k := range st.Moment1 {
				st.Moment1[k] = 0.01
				st.Moment2[k] = 0.001
			}
			if err := j.checkGPU(t.Context(), st, dkt.Member{Rank: 1, Size: 3}); err != nil {
				t.Fatal(err)
			}
			if !j.hasCheckedGPU {
				t.Error("the GPU was not checked")
			}
		})
	}
}

func TestCheckGPU_AcceptsShareWithoutPredictedAnswers(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), nil)
	step := newCheckedStep(j.config, j.data.Parts[sequence.Train], dkt.NewState(j.config), dkt.Member{Size: 2})
	for k := range step.own {
		step.own[k].Right = slices.Repeat([]uint8{kernels.Unasked}, len(step.own[k].Right))
	}
	if err := step.compare(t.Context(), j.engine, j.arithmetic); err != nil {
		t.Errorf("error = %v, want none", err)
	}
}

func TestNewCheckedStep_TakesShareOfFullStep(t *testing.T) {
	t.Parallel()
	j := openTestJob(t, traintest.Settings(), nil)
	train := j.data.Parts[sequence.Train]
	const epoch = 1
	order := train.Order(j.config.Seed, epoch)
	for name, c := range map[string]struct {
		batch, accumulate, step int
		member                  dkt.Member
		want                    []int32
		wantOwn                 int
	}{
		"first step":      {batch: 4, accumulate: 1, member: dkt.Member{Size: 1}, want: order[:4], wantOwn: 4},
		"resumed":         {batch: 4, accumulate: 2, step: 1, member: dkt.Member{Size: 1}, want: order[8:16], wantOwn: 8},
		"short last step": {batch: len(order) - 1, accumulate: 1, step: 1, member: dkt.Member{Size: 1}, want: order[1:], wantOwn: len(order) - 1},
		"small dataset":   {batch: 1000, accumulate: 1, member: dkt.Member{Size: 1}, want: order, wantOwn: len(order)},
		"share":           {batch: 2, accumulate: 1, member: dkt.Member{Rank: 1, Size: 2}, want: order[:2], wantOwn: 1},
		"empty share":     {batch: 2, accumulate: 1, member: dkt.Member{Rank: 2, Size: 3}, want: order[:2], wantOwn: 2},
	} {
		t.Run(name, func(t *testing.T) {
			config := j.config
			config.Batch = c.batch
			config.Accumulate = c.accumulate
			step := newCheckedStep(config, train, &dkt.State{Epoch: epoch, Step: c.step}, c.member)
			if diff := cmp.Diff(train.Expand(c.want), step.all); diff != "" {
				t.Errorf("sequences (-want +got):\n%s", diff)
			}
			if got := len(step.own); got != c.wantOwn {
				t.Errorf("own sequences = %d, want %d", got, c.wantOwn)
			}
		})
	}
}

// trainOnFakeGPU is like leader.train for a member that has the given GPU. It returns only the error.
func (l *leader) trainOnFakeGPU(ctx context.Context, rank int, gpu fakeGPU) error {
	env := l.env(rank)
	env.Updates = l.updates[rank]
	a := l.assignment(rank, traintest.Settings())
	a.Round = nil
	a.Stage.Run = jobfile.Elastic
	j, err := Open(ctx, env, a)
	if err != nil {
		return err
	}
	defer j.Close()
	useFakeGPU(j, gpu)
	return newMember(ctx, j, a, nil).train(ctx)
}

func TestTrain_ContinuesWithoutMemberWhoseGPUIsWrong(t *testing.T) {
	t.Parallel()
	_, alone := trainAlone(t, traintest.Settings())
	l := newLeader(t, 2)
	l.formRound(wire.Round{Number: 8}, 0, 1)
	var faultyErr error
	var faulty sync.WaitGroup
	faulty.Go(func() {
		faultyErr = l.trainOnFakeGPU(t.Context(), 1, fakeGPU{sumMask: 1 << 30})
		l.formRound(wire.Round{Number: 9}, 0)
	})
	result, err := l.train(t.Context(), 0, traintest.Settings())
	faulty.Wait()
	if err != nil {
		t.Fatalf("healthy member: %v", err)
	}
	if got, want := decode(t, result).Weights, decode(t, alone).Weights; got != want {
		t.Errorf("weights = %s, want %s", got, want)
	}
	if got := blamed(faultyErr); got != "gpu" {
		t.Errorf("blamed = %q (%v), want the GPU", got, faultyErr)
	}
	if got := CauseOf(faultyErr); got != wire.CauseNode {
		t.Errorf("cause = %q, want %q, which uses no retry", got, wire.CauseNode)
	}
}

func TestMustReport_IncludesEvidenceOfWrongArithmetic(t *testing.T) {
	t.Parallel()
	for _, err := range []error{&ArithmeticError{}, &task.WrongArithmeticError{}, &task.WrongGPUError{}} {
		if !mustReport(err) {
			t.Errorf("mustReport(%T) = false, want true", err)
		}
	}
	if mustReport(context.Canceled) {
		t.Error("mustReport(context.Canceled) = true, want false")
	}
}
