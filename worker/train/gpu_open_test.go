package train

import (
	"context"
	"errors"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/worker/model"
	"cohort/worker/train/traintest"
)

// idleDevice is a GPU that can only be given to an engine, and closed.
type idleDevice struct {
	cuda.Device
	closed int
}

func (*idleDevice) Limits() cuda.Limits {
	return cuda.Limits{Processors: 1, Shared: 64 << 10, Memory: 1 << 30}
}

func (d *idleDevice) Close() error {
	d.closed++
	return nil
}

// lostShards fails to load a shard set, once its channel is closed.
type lostShards chan struct{}

func (s lostShards) Histories(context.Context, string) (*lake.ShardSet, *packed.Histories, error) {
	<-s
	return nil, nil, lake.ErrNotFound
}

func TestOpen_OpensTheGPUWhileItLoadsTheData(t *testing.T) {
	t.Parallel()
	r := newAuditedRound(t, 1)
	a := r.assignment(0, traintest.ReKT())
	a.Task.Granted.GPUs[1] = 50
	device := &idleDevice{}
	shards := make(lostShards)
	env := r.env(0)
	env.Shards = shards
	env.GPU = func(got cuda.Options) (cuda.Device, error) {
		if want := (cuda.Options{Ordinal: 1, Share: 0.5, Module: rektcuda.Module}); got != want {
			t.Errorf("options = %+v, want %+v", got, want)
		}
		close(shards)
		return device, nil
	}
	if _, err := Open(t.Context(), env, a); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("error = %v, want %v", err, lake.ErrNotFound)
	}
	if device.closed != 1 {
		t.Errorf("the unused GPU was closed %d times, want once", device.closed)
	}
}

func TestJob_ClosesItsGPUInTheBackgroundOnlyIfThatIsSafe(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ finishes, isExclusive, wantLate bool }{
		"finished":      {finishes: true, wantLate: true},
		"failed":        {},
		"exclusive GPU": {finishes: true, isExclusive: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newAuditedRound(t, 1)
			a := r.assignment(0, traintest.Settings())
			a.Task.Granted.GPUs[0] = 100
			device := &idleDevice{}
			var cleanup func()
			env := r.env(0)
			env.GPUs = []wire.GPU{{Exclusive: c.isExclusive}}
			env.GPU = func(cuda.Options) (cuda.Device, error) { return device, nil }
			env.Background = func(f func()) { cleanup = f }
			j, err := Open(t.Context(), env, a)
			if err != nil {
				t.Fatal(err)
			}
			if got := j.engine.Path(); got != model.PathGPU {
				t.Fatalf("path = %s, want %s", got, model.PathGPU)
			}
			if c.finishes {
				finishUntrained(t, j)
			}
			j.Close()
			if isLate := device.closed == 0; isLate != c.wantLate {
				t.Errorf("closes in the background = %v, want %v", isLate, c.wantLate)
			}
			if cleanup != nil {
				cleanup()
			}
			if device.closed != 1 {
				t.Errorf("the GPU was closed %d times, want once", device.closed)
			}
		})
	}
}

// finishUntrained stores a job's initial weights as its result.
func finishUntrained(t *testing.T, j *Job) {
	t.Helper()
	st, err := j.Restore(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	st.Done = true
	st.Best = st.Params
	if _, err := j.Finish(t.Context(), st); err != nil {
		t.Fatal(err)
	}
}
