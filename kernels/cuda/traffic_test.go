package cuda_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/kerneltest"
	"cohort/kernels/rekt"
)

// stepsPerEpoch gives a test a first step, a second step, and a last step, which always computes the norm.
const stepsPerEpoch = 3

// counts is the traffic of one training step.
type counts struct{ waits, sends int64 }

// networksOf returns a network on the CPU and a network on the device.
func networksOf(t *testing.T, s kernels.Shape, d cuda.Device) (onCPU, onGPU dkt.Network) {
	t.Helper()
	if s.Architecture == rekt.Name {
		reference, cpuErr := rekt.New(s, rekt.Options{Threads: 1})
		e, gpuErr := rektcuda.New(s, d)
		if err := errors.Join(cpuErr, gpuErr); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = reference.Close() })
		return reference, e
	}
	reference, cpuErr := cpu.New(s, cpu.Options{Threads: 1})
	e, gpuErr := cuda.New(s, d, cuda.FP32)
	if err := errors.Join(cpuErr, gpuErr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = reference.Close() })
	return dkt.NetworkOf(reference, s), dkt.NetworkOf(e, s)
}

// studentsOf returns a sequence for each student. A student's answers go through the skills in order, starting where
// the previous student stopped.
func studentsOf(t *testing.T, s kernels.Shape, students, answers int) *sequence.Set {
	t.Helper()
	histories := make([]dataplane.History, students)
	for k := range histories {
		h := &histories[k]
		h.Student = fmt.Sprintf("%032x", k)
		for n := k * answers; n < (k+1)*answers; n++ {
			h.Skill = append(h.Skill, int32(n%s.Skills))
			h.Item = append(h.Item, int32(n%3))
			h.Correct = append(h.Correct, uint8(n%5%2))
		}
	}
	o := sequence.Options{Window: answers, Vocabulary: kernels.Vocabulary{Skills: s.Skills}}
	if s.Architecture == rekt.Name {
		o.Items = []int32{1, 2, 3}
	}
	set, err := sequence.Cut(histories, o)
	if err != nil {
		t.Fatal(err)
	}
	if s.Architecture == rekt.Name {
		return set.WithFirstAnswers()
	}
	return set
}

// stepObserver is a dkt.Observer that calls itself after each step.
type stepObserver func(dkt.StepReport)

func (o stepObserver) StepDone(r dkt.StepReport, _ func() (*dkt.State, error)) { o(r) }
func (stepObserver) EpochDone(dkt.EpochReport, *dkt.State) error               { return nil }

// epochResult holds the reports of an epoch's steps, and the weights and moments after them.
type epochResult struct {
	reports []dkt.StepReport
	state   []float32
}

// trainEpoch trains an epoch without its validation, as the first of the given number of members. The other members
// contribute zeros.
func trainEpoch(t *testing.T, c dkt.Config, set *sequence.Set, n dkt.Network, members int, afterStep func()) (r epochResult) {
	t.Helper()
	observer := stepObserver(func(report dkt.StepReport) {
		r.reports = append(r.reports, report)
		afterStep()
	})
	member := dkt.Member{Size: members, Turn: func() bool { return len(r.reports) == stepsPerEpoch-1 }}
	st := dkt.NewState(c)
	err := dkt.TrainNetwork(t.Context(), c, dkt.Data{Train: set, Valid: set}, n, member, dkt.Alone{}, st, observer)
	if !errors.Is(err, dkt.ErrTurn) {
		t.Fatalf("got %v, want the end of the round", err)
	}
	r.state = slices.Concat(st.Params.Data, st.Moment1, st.Moment2)
	return r
}

func TestTrainingStep_SendsAndWaitsRarely(t *testing.T) {
	t.Parallel()
	rektShape := rekt.NewShape(4, 3, 32)
	dktShape := kernels.Shape{Skills: 4, Embed: 3, Hidden: 4, Layers: 1}
	directShape := kernels.Shape{Skills: 4, Hidden: 4, Layers: 1}
	manySkills := kernels.Shape{Skills: 3300, Embed: 1, Hidden: 1, Layers: 1}
	asIs := func(*cuda.Limits) {}
	noClusters := func(l *cuda.Limits) { l.Clusters = [4]int{} }
	littleMemory := func(l *cuda.Limits) { l.Memory = 1 }
	for _, test := range []struct {
		name           string
		config         dkt.Config
		members        int
		batch, answers int
		usual, last    counts
		limit          func(*cuda.Limits)
	}{
		{"rekt", dkt.Config{Shape: rektShape}, 1, 2, 3, counts{1, 2}, counts{2, 3}, asIs},
		{"rekt with clipping", dkt.Config{Shape: rektShape, Clip: 0.01}, 1, 2, 3, counts{1, 2}, counts{1, 2}, asIs},
		{"rekt in two waves", dkt.Config{Shape: rektShape}, 1, 2, 3, counts{1, 3}, counts{2, 4}, littleMemory},
		{"rekt in a group", dkt.Config{Shape: rektShape}, 2, 2, 3, counts{1, 3}, counts{2, 4}, asIs},
		{"rekt in a group with clipping", dkt.Config{Shape: rektShape, Clip: 0.01}, 2, 2, 3, counts{2, 4}, counts{2, 4}, asIs},
		{"dkt", dkt.Config{Shape: dktShape}, 1, 2, 3, counts{1, 2}, counts{2, 3}, asIs},
		{"dkt with clipping", dkt.Config{Shape: dktShape, Clip: 0.01}, 1, 2, 3, counts{1, 2}, counts{1, 2}, asIs},
		{"dkt with lazy Adam", dkt.Config{Shape: dktShape, Lazy: true}, 1, 2, 3, counts{1, 2}, counts{2, 3}, asIs},
		{"dkt without embeddings", dkt.Config{Shape: directShape}, 1, 2, 3, counts{1, 2}, counts{2, 3}, asIs},
		{"dkt with a launch per time step", dkt.Config{Shape: dktShape}, 1, 1, 200, counts{1, 2}, counts{2, 3}, noClusters},
		{"dkt in two waves", dkt.Config{Shape: dktShape}, 1, 2, 3, counts{1, 3}, counts{2, 4}, littleMemory},
		{"dkt in a group", dkt.Config{Shape: dktShape}, 2, 2, 3, counts{2, 4}, counts{3, 5}, asIs},
		{"dkt in a group with clipping", dkt.Config{Shape: dktShape, Clip: 0.01}, 2, 2, 3, counts{2, 4}, counts{2, 4}, asIs},
		{"dkt in a group that shares the derivation", dkt.Config{Shape: manySkills}, 2, 100, 12, counts{3, 4}, counts{4, 5}, asIs},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := test.config
			c.Batch = test.batch
			c.Accumulate = 1
			c.Epochs = 1
			c.Rate = dkt.Rate{Base: 0.01}
			set := studentsOf(t, c.Shape, stepsPerEpoch*c.Batch, test.answers)
			gpu := kerneltest.Interpreted{Profile: "T4"}.Start(t)
			limits := gpu.Limits()
			test.limit(&limits)
			device, traffic := cuda.ThroughPipes(t, kerneltest.Limited{Device: gpu, Less: limits})
			onCPU, onGPU := networksOf(t, c.Shape, device)
			want := trainEpoch(t, c, set, onCPU, test.members, func() {})

			var steps []counts
			for range 2 { // only the first run allocates, and an allocation waits too
				steps = nil
				got := trainEpoch(t, c, set, onGPU, test.members, func() {
					steps = append(steps, counts{traffic.Waits.Swap(0), traffic.Sends.Swap(0)})
				})
				if !slices.Equal(got.reports, want.reports) || !slices.Equal(got.state, want.state) {
					t.Fatalf("the weights, moments or reports differ: got %+v, on the CPU %+v", got.reports, want.reports)
				}
			}
			t.Logf("a step: %+v; the epoch's last step: %+v", steps[1], steps[2])
			if steps[1] != test.usual || steps[2] != test.last {
				t.Errorf("got %+v and %+v, want %+v and %+v", steps[1], steps[2], test.usual, test.last)
			}
		})
	}
}

// rekt prepares the next step during this read, so the device must already have the current step.
func TestReadSums_SendsRequestsBeforeTheHostWorks(t *testing.T) {
	t.Parallel()
	device, traffic := cuda.ThroughPipes(t, kerneltest.Interpreted{Profile: "T4"}.Start(t))
	q := cuda.NewQueue(device)
	model := cuda.NewModel(kernels.Shape{Skills: 1, Hidden: 1, Layers: 1}, q)
	at := q.Reserve(&cuda.Buffer{}, 2+model.TrailerLen(), 8)
	traffic.Sends.Store(0)
	cuda.Write(q, at, []int64{4, 5, 6})
	sent := int64(0)
	sums, mark, err := model.ReadSums(at+16, 2, func() { sent = traffic.Sends.Load() })
	if err != nil || !slices.Equal(sums, []int64{4, 5}) || mark != 6 {
		t.Errorf("got the sums %v, the mark %d and the error %v; want [4 5] and 6", sums, mark, err)
	}
	if total := traffic.Sends.Load(); sent != 1 || total != 1 {
		t.Errorf("got %d writes before the host's work and %d in all, want 1 and 1", sent, total)
	}
}
