package train

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// trainOnGPUs trains with all members of r. The members with the given ranks get half a GPU each.
func trainOnGPUs(
	ctx context.Context, r *round, s wire.TrainSettings, change func(*task.Env, *wire.Assignment), ranks ...int,
) ([]wire.TaskResult, []error) {
	results, errs := make([]wire.TaskResult, len(r.Hubs)), make([]error, len(r.Hubs))
	all := make([]func(), len(r.Hubs))
	for rank := range r.Hubs {
		env, a := r.env(rank), r.assignment(rank, s)
		for _, with := range ranks {
			if rank == with {
				a.Task.Granted.GPUs[1] = 50
				change(&env, &a)
			}
		}
		all[rank] = func() { results[rank], errs[rank] = Train(ctx, env, a) }
	}
	var wg sync.WaitGroup
	for _, train := range all {
		wg.Go(train)
	}
	wg.Wait()
	return results, errs
}

func TestTrain_MixedGPUAndCPUMembersProduceSameWeights(t *testing.T) {
	_, result := trainAlone(t, traintest.Settings())
	want := decode(t, result).Weights
	for _, members := range []int{1, 3} {
		r := newRound(t, members, traintest.NewStudents(80))
		results, errs := trainOnGPUs(t.Context(), r, traintest.Settings(), func(env *task.Env, _ *wire.Assignment) {
			device := kerneltest.GPU(t, false)
			env.GPU = func(o cuda.Options) (cuda.Device, error) {
				if want := (cuda.Options{Ordinal: 1, Share: 0.5}); o != want {
					t.Errorf("got options %+v, want %+v", o, want)
				}
				return device, nil
			}
		}, members-1)
		for rank, err := range errs {
			if err != nil {
				t.Fatalf("member %d of %d: %v", rank, members, err)
			}
			if got := decode(t, results[rank]).Weights; got != want {
				t.Errorf("member %d of %d has %s, want %s", rank, members, got, want)
			}
		}
	}
}

// launchCounter is a device that counts its launches.
type launchCounter struct {
	cuda.Device
	launches int
}

func (d *launchCounter) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	d.launches++
	return d.Device.Launch(kernel, blocks, threads, shared, args)
}

// A GPU starts training a rekt model alone. A CPU and a GPU then resume together from its first checkpoint, and must
// produce the same model as CPUs do.
func TestTrain_ReKTOnGPUProducesSameWeightsAsOnCPU(t *testing.T) {
	t.Parallel()
	device := &launchCounter{Device: kerneltest.GPU(t, true)}
	withDevice := func(env *task.Env, _ *wire.Assignment) {
		env.GPU = func(o cuda.Options) (cuda.Device, error) {
			if o.Module != "rekt" {
				t.Errorf("got module %q, want rekt", o.Module)
			}
			return device, nil
		}
	}
	first := newRound(t, 1, traintest.NewStudents(80))
	first.students.WithItems(t, first.blobs)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first.onSave = func(wire.Checkpoint) { cancel() }
	if _, errs := trainOnGPUs(ctx, first, traintest.ReKT(), withDevice, 0); len(first.checkpoints) == 0 {
		t.Fatalf("there is no checkpoint: %v", errs[0])
	}
	alone := device.launches
	next := newRound(t, 2, first.students)
	next.blobs, next.Round.From = first.blobs, first.checkpoints[0].Hash
	results, errs := trainOnGPUs(t.Context(), next, traintest.ReKT(), withDevice, 1)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	for rank, result := range results {
		if got, file := decode(t, result).Weights, result.Outputs["weights"]; got != rektWeights || file != rektFile {
			t.Errorf("member %d has weights %s in %s, want %s in %s", rank, got, file, rektWeights, rektFile)
		}
	}
	if alone == 0 || device.launches == alone {
		t.Errorf("the GPU has run %d kernels alone, %d in all", alone, device.launches)
	}
}

func TestTrain_FallsBackToCPUAfterGPUFailureOnlyIfAllowed(t *testing.T) {
	broken := errors.New("it fell off the bus")
	for _, orCPU := range []bool{true, false} {
		var log bytes.Buffer
		_, errs := trainOnGPUs(t.Context(), newRound(t, 1, traintest.NewStudents(80)), traintest.Settings(), func(env *task.Env, a *wire.Assignment) {
			env.GPU = func(cuda.Options) (cuda.Device, error) { return nil, broken }
			env.Logger = slog.New(slog.NewTextHandler(&log, nil))
			a.Stage.OrCPU = orCPU
		}, 0)
		if errors.Is(errs[0], broken) == orCPU || strings.Contains(log.String(), "fell off the bus") != orCPU {
			t.Errorf("or the processor: %v; error %v; log %s", orCPU, errs[0], &log)
		}
	}
}

func TestTrain_BF16OnGPUIsDeterministicAndDiffersFromFP32(t *testing.T) {
	s := traintest.Settings()
	s.Train.Precision = "bf16"
	device := kerneltest.GPU(t, false)
	var hashes []string
	for range 2 {
		r := newRound(t, 1, traintest.NewStudents(80))
		env, a := r.env(0), r.assignment(0, s)
		a.Task.Granted.GPUs[0] = 100
		env.GPU = func(cuda.Options) (cuda.Device, error) { return device, nil }
		result, err := Train(t.Context(), env, a)
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, decode(t, result).Weights)
	}
	_, exact := trainAlone(t, traintest.Settings())
	if hashes[0] != hashes[1] || hashes[0] == decode(t, exact).Weights {
		t.Errorf("twice in bf16 %q, in fp32 %s", hashes, decode(t, exact).Weights)
	}
}

func TestTrain_BF16OnCPUIsDeterministicAndDiffersFromFP32(t *testing.T) {
	t.Parallel()
	s := traintest.Settings()
	_, exact := trainAlone(t, s)
	s.Train.Precision, s.Train.GPU = "bf16", "none"
	_, alone := trainAlone(t, s)
	results, errs := newRound(t, 3, traintest.NewStudents(80)).run(t.Context(), s)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if one, three := decode(t, alone).Weights, decode(t, results[0]).Weights; one != three || one == decode(t, exact).Weights {
		t.Errorf("in bf16 alone %s, with three members %s; in fp32 %s", one, three, decode(t, exact).Weights)
	}
}
