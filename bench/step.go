package bench

import (
	"context"
	"errors"
	"io"
	"time"

	"cohort/dkt"
	"cohort/kernels/rekt"
)

// StepReport is the result of TimeSteps.
type StepReport struct {
	Machine       Machine `json:"machine"`
	Steps         int     `json:"steps"` // number of timed steps
	Answers       float64 `json:"answers_per_step"`
	MeanSeconds   float64 `json:"mean_seconds"`
	MedianSeconds float64 `json:"median_seconds"`
	Weights       string  `json:"weights_sha256"`
}

// TimeSteps times consecutive steps of the training loop, with dropout and the optimizer. It runs a tenth as many steps
// first, to warm up. The device does almost nothing else, so its trace (see cuda.TraceVariable) describes these steps.
func TimeSteps(ctx context.Context, l Load, steps int, on Hardware) (_ *StepReport, err error) {
	warmUp := steps/10 + 1
	e, err := NewEpoch(l, (warmUp+steps)*l.Batch)
	if err != nil {
		return nil, err
	}
	const validSequences = 16 // few, but enough for right and wrong answers
	small, err := NewEpoch(l, 5*validSequences)
	if err != nil {
		return nil, err
	}
	e.Data.Valid = small.Data.Valid
	e.Config.Batch = l.Batch

	network, engine, err := on.openNetwork(l) //nolint:contextcheck // the GPU's process exits when its engine is closed
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	state := dkt.NewState(e.Config)
	clock := &stepClock{warmUp: warmUp}
	if err := dkt.TrainNetwork(ctx, e.Config, e.Data, network, dkt.Member{Size: 1}, dkt.Alone{}, state, clock); err != nil {
		return nil, err
	}
	timed := float64(len(clock.seconds))
	return &StepReport{
		Machine: Describe(), Steps: len(clock.seconds), Answers: float64(clock.answers) / timed,
		MeanSeconds: clock.total.Seconds() / timed, MedianSeconds: median(clock.seconds), Weights: state.BestHash,
	}, nil
}

// openNetwork returns the network that a training task would use for the load, and its engine.
func (o Hardware) openNetwork(l Load) (dkt.Network, io.Closer, error) {
	if l.Shape.Architecture == rekt.Name {
		engine, err := openReKT(l.Shape, "", o)
		if err != nil {
			return nil, nil, err
		}
		return engine.rektBackend, engine, nil
	}
	engine, err := o.open(l.Shape, "")
	if err != nil {
		return nil, nil, err
	}
	return dkt.NetworkOf(engine, l.Shape), engine, nil
}

// stepClock records the time from the end of each step to the end of the next.
type stepClock struct {
	silent
	warmUp  int // number of steps that are not timed; at least 1
	last    time.Time
	seconds []float64
	total   time.Duration
	answers int64
}

// StepDone implements dkt.Observer.
func (c *stepClock) StepDone(r dkt.StepReport, _ func() (*dkt.State, error)) {
	now := time.Now()
	if r.Step > c.warmUp {
		elapsed := now.Sub(c.last)
		c.seconds = append(c.seconds, elapsed.Seconds())
		c.total += elapsed
		c.answers += r.Answers
	}
	c.last = now
}
