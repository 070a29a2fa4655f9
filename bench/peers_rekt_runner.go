package bench

import (
	"context"
	"errors"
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
	err := trainAlone(ctx, o.epoch, o.engine, st, func(r dkt.StepReport) {
		result = outcome{Seconds: time.Since(start).Seconds(), Loss: r.Loss}
	})
	return result, err
}

// traceReKTSteps trains without dropout, and returns the results of the first checkedSteps steps.
func traceReKTSteps(ctx context.Context, e Epoch, n dkt.Network) (rektTrace, error) {
	e.Config.Dropout = 0
	st := dkt.NewState(e.Config)
	var trace rektTrace
	var earlierLoss int64
	var settleErr error
	err := trainAlone(ctx, e, n, st, func(r dkt.StepReport) {
		if r.Step > checkedSteps {
			return
		}
		trace.losses = append(trace.losses, float32(meanLoss(st.Loss-earlierLoss, r.Answers)))
		earlierLoss = st.Loss
		if r.Step == checkedSteps {
			settleErr = n.Settle(st.Params, st.Moment1, st.Moment2)
			trace.weights = slices.Clone(st.Params.Data)
		}
	})
	return trace, errors.Join(err, settleErr)
}

// trainAlone trains as the only member, and calls afterStep after each step.
func trainAlone(ctx context.Context, e Epoch, n dkt.Network, st *dkt.State, afterStep func(dkt.StepReport)) error {
	return dkt.TrainNetwork(ctx, e.Config, e.Data, n, dkt.Member{Size: 1}, dkt.Alone{}, st, stepObserver{afterStep: afterStep})
}

// stepObserver is a dkt.Observer that calls a function after each step.
type stepObserver struct {
	silent
	afterStep func(dkt.StepReport)
}

func (o stepObserver) StepDone(r dkt.StepReport, _ func() (*dkt.State, error)) { o.afterStep(r) }
