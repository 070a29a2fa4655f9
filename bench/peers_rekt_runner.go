package bench

import (
	"context"
	"slices"
	"time"

	"cohort/dkt"
	"cohort/kernels/rekt"
)

// An epoch of a ReKTRace has about rektSequences sequences, but at least checkedSteps and at most maxReKTSteps steps.
const (
	rektSequences = 4096
	maxReKTSteps  = 128
)

// rektRunner runs the workloads of a ReKTRace with the trainer and the engine that jobs use.
type rektRunner struct {
	epoch  Epoch
	engine *rekt.Engine
}

func newReKTRunner(l Load, batch, threads int) (*rektRunner, error) {
	steps := min(max(rektSequences/batch, checkedSteps), maxReKTSteps)
	epoch, err := newReKTEpoch(l, steps*batch)
	if err != nil {
		return nil, err
	}
	epoch.Config.Batch = batch
	engine, err := rekt.New(l.Shape, rekt.Options{Threads: threads})
	if err != nil {
		return nil, err
	}
	return &rektRunner{epoch: epoch, engine: engine}, nil
}

func (o *rektRunner) close() { _ = o.engine.Close() }

// timeEpoch trains for one epoch. The time ends with the last step, so it excludes validation.
func (o *rektRunner) timeEpoch(ctx context.Context) (outcome, error) {
	var result outcome
	st := dkt.NewState(o.epoch.Config)
	start := time.Now()
	err := o.train(ctx, o.epoch.Config, st, func(r dkt.StepReport) {
		result = outcome{Seconds: time.Since(start).Seconds(), Loss: r.Loss}
	})
	return result, err
}

// traceSteps trains without dropout, and returns the results of the first checkedSteps steps.
func (o *rektRunner) traceSteps(ctx context.Context) (rektTrace, error) {
	c := o.epoch.Config
	c.Dropout = 0
	st := dkt.NewState(c)
	var trace rektTrace
	var earlierLoss int64
	err := o.train(ctx, c, st, func(r dkt.StepReport) {
		if r.Step > checkedSteps {
			return
		}
		trace.losses = append(trace.losses, float32(meanLoss(st.Loss-earlierLoss, r.Answers)))
		trace.weights = slices.Clone(st.Params.Data)
		earlierLoss = st.Loss
	})
	return trace, err
}

func (o *rektRunner) train(ctx context.Context, c dkt.Config, st *dkt.State, afterStep func(dkt.StepReport)) error {
	return dkt.TrainNetwork(ctx, c, o.epoch.Data, o.engine, dkt.Member{Size: 1}, dkt.Alone{}, st, stepObserver{afterStep: afterStep})
}

// stepObserver is a dkt.Observer that calls a function after each step.
type stepObserver struct {
	silent
	afterStep func(dkt.StepReport)
}

func (o stepObserver) StepDone(r dkt.StepReport, _ func() (*dkt.State, error)) { o.afterStep(r) }
