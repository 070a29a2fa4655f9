package bench

import (
	"context"
	"io"
	"time"

	"cohort/dkt"
	"cohort/kernels/cpu"
	"cohort/kernels/rekt"
)

// TrainingSpeed returns how many answers a second the processor trains on just now, validation included. It repeats an
// epoch of two steps for about d, and at least once. An empty path is the best one.
func TrainingSpeed(ctx context.Context, l Load, threads int, path cpu.Path, d time.Duration) (float64, error) {
	e, err := NewEpoch(l, 2*l.Batch)
	if err != nil {
		return 0, err
	}
	network, engine, err := openNetwork(l, threads, path)
	if err != nil {
		return 0, err
	}
	defer engine.Close() //nolint:errcheck // it has only computed
	var answers float64
	start := time.Now()
	for answers == 0 || time.Since(start) < d {
		if err := dkt.TrainNetwork(ctx, e.Config, e.Data, network, dkt.Member{Size: 1}, dkt.Alone{}, dkt.NewState(e.Config), silent{}); err != nil {
			return 0, err
		}
		answers += float64(e.Data.Train.Answers())
	}
	return answers / time.Since(start).Seconds(), nil
}

func openNetwork(l Load, threads int, path cpu.Path) (dkt.Network, io.Closer, error) {
	if l.Shape.Architecture == rekt.Name {
		e, err := rekt.New(l.Shape, rekt.Options{Threads: threads, Path: path})
		return e, e, err
	}
	e, err := cpu.New(l.Shape, cpu.Options{Threads: threads, Path: path})
	if err != nil {
		return nil, nil, err
	}
	return dkt.NetworkOf(e, l.Shape), e, nil
}
