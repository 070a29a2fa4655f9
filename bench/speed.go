package bench

import (
	"context"
	"io"
	"time"

	"cohort/dkt"
	"cohort/kernels/cpu"
	"cohort/kernels/rekt"
)

// TrainingSpeed returns the CPU's current training throughput in answers per second, including validation. It trains
// for about d. It starts with a tiny epoch and doubles the size each time, so that slow kernels and large models do not
// overrun d by much. An empty path selects the fastest kernels.
func TrainingSpeed(ctx context.Context, l Load, threads int, path cpu.Path, d time.Duration) (speed float64, err error) {
	network, engine, err := openNetwork(l, threads, path)
	if err != nil {
		return 0, err
	}
	defer engine.Close() //nolint:errcheck // the engine holds no data to flush
	const fewest = 5     // the fewest sequences that yield one validation sequence
	end := time.Now().Add(d / 2)
	for sequences := fewest; speed == 0 || time.Now().Before(end); sequences *= 2 {
		e, err := NewEpoch(l, sequences)
		if err != nil {
			return 0, err
		}
		state := dkt.NewState(e.Config)
		start := time.Now()
		if err := dkt.TrainNetwork(ctx, e.Config, e.Data, network, dkt.Member{Size: 1}, dkt.Alone{}, state, silent{}); err != nil {
			return 0, err
		}
		speed = max(speed, float64(e.Data.Train.Answers())/time.Since(start).Seconds())
	}
	return speed, nil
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
