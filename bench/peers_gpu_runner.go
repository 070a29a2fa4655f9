package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"cohort/dkt"
	"cohort/kernels"
)

// gpuEngines holds cohort's engines for all workloads of a GPURace, because opening a GPU takes about a second.
type gpuEngines struct {
	networks map[engineKey]dkt.Network
	closers  []io.Closer
}

type engineKey struct {
	shape kernels.Shape
	on    Hardware
}

func (g *gpuEngines) open(s kernels.Shape, on Hardware) (dkt.Network, error) {
	key := engineKey{s, on}
	if n, ok := g.networks[key]; ok {
		return n, nil
	}
	n, closer, err := openRaceNetwork(s, on)
	if err != nil {
		return nil, err
	}
	if g.networks == nil {
		g.networks = map[engineKey]dkt.Network{}
	}
	g.networks[key] = n
	g.closers = append(g.closers, closer)
	return n, nil
}

func (g *gpuEngines) close() {
	for _, c := range g.closers {
		_ = c.Close()
	}
}

// openRaceNetwork returns the network that a job would use. It has no timing wrapper, which would hide the optional
// interfaces of a GPU's engine from the trainer.
func openRaceNetwork(s kernels.Shape, on Hardware) (dkt.Network, io.Closer, error) {
	if s.Architecture == "" {
		e, err := on.open(s, "")
		if err != nil {
			return nil, nil, err
		}
		return dkt.NetworkOf(e, s), e, nil
	}
	e, err := openReKT(s, "", on)
	if err != nil {
		return nil, nil, err
	}
	return e.rektBackend, e, nil
}

// train runs the workload with the trainer of jobs. Each step waits for its counters, so the time from the report of the
// last warm-up step to the report of the last step covers whole steps.
func (w GPUWorkload) train(ctx context.Context, n dkt.Network) (outcome, error) {
	st := dkt.NewState(w.epoch.Config)
	start := time.Now()
	var lastStep time.Time
	err := trainAlone(ctx, w.epoch, n, st, func(r dkt.StepReport) {
		lastStep = time.Now()
		if r.Step == w.warmup() {
			start = lastStep
		}
	})
	if err != nil {
		return outcome{}, err
	}
	report := st.History[0]
	if w.event == epochEvent {
		return outcome{Seconds: time.Since(start).Seconds(), Loss: report.Loss, AUC: report.Valid.AUC}, nil
	}
	return outcome{Seconds: lastStep.Sub(start).Seconds(), Loss: report.Loss}, nil
}

// gpuReference holds cohort's results, which PyTorch must reproduce.
type gpuReference struct {
	typical outcome   // on cohort's own batches
	tuned   outcome   // on the batches of tuned PyTorch
	trace   rektTrace // only for rekt
}

func (r gpuReference) outcomeFor(mode torchMode) outcome {
	if mode.variant == typicalVariant {
		return r.typical
	}
	return r.tuned
}

// computeReference also warms up the network.
func (w GPUWorkload) computeReference(ctx context.Context, n dkt.Network) (r gpuReference, err error) {
	if r.typical, err = w.train(ctx, n); err != nil {
		return r, err
	}
	r.tuned = r.typical
	switch w.event {
	case rektEvent:
		r.trace, err = traceReKTSteps(ctx, w.epoch, n)
	case epochEvent:
		r.tuned, err = w.trainInTunedOrder(ctx, n)
	}
	return r, err
}

// trainInTunedOrder trains and validates on the batches of tuned PyTorch, which the trainer would shuffle.
func (w GPUWorkload) trainInTunedOrder(ctx context.Context, n dkt.Network) (outcome, error) {
	c := w.epoch.Config
	st := dkt.NewState(c)
	var err error
	for batch := range slices.Chunk(w.tunedOrder(), c.Batch) {
		if err = errors.Join(ctx.Err(), trainStep(c, n, st, batch)); err != nil {
			break
		}
	}
	if err := errors.Join(err, n.Settle(st.Params, st.Moment1, st.Moment2)); err != nil {
		return outcome{}, err
	}
	valid, err := dkt.Measure(ctx, n, st.Params, w.epoch.Data.Valid, dkt.Member{Size: 1}, dkt.Alone{})
	return outcome{Loss: meanLoss(st.Loss, st.Answers), AUC: valid.AUC}, err
}

// trainStep trains on a batch without dropout, and adds its loss and answers to st.
func trainStep(c dkt.Config, n dkt.Network, st *dkt.State, batch []kernels.Sequence) error {
	if err := n.Begin(st.Params, st.Moment1, st.Moment2, batch); err != nil {
		return err
	}
	if err := n.Gradients(batch, kernels.Dropout{}, soloReducer{}); err != nil {
		return err
	}
	if err := n.Reduce(soloReducer{}); err != nil {
		return err
	}
	if err := n.Update(st.Params, st.Moment1, st.Moment2, st.NextAdam(c), c.Lazy); err != nil {
		return err
	}
	st.Loss += n.Counters()[kernels.CountLoss]
	st.Answers += n.Counters()[kernels.CountAnswers]
	return nil
}

// aucTolerance is the maximum difference between two validation AUCs that counts as the same computation.
const aucTolerance = 2e-3

// compareOutcomes returns an error unless a mode of dkt has the loss and the AUC of cohort.
func compareOutcomes(got, want outcome, mode torchMode) error {
	slack := 1.0
	if mode.precision != "fp32" {
		slack = 5
	}
	if !(math.Abs(got.Loss-want.Loss) <= slack*lossTolerance*want.Loss) {
		return fmt.Errorf("the loss is %.6f, but cohort has %.6f on the same batches", got.Loss, want.Loss)
	}
	if !(math.Abs(got.AUC-want.AUC) <= slack*aucTolerance) {
		return fmt.Errorf("the validation AUC is %.4f, but cohort has %.4f on the same batches", got.AUC, want.AUC)
	}
	return nil
}

// traceSlack returns the factor by which a mode of rekt may exceed the tolerances of the CPU. cuDNN approximates the
// activation functions, and tf32 keeps only 10 bits of each factor.
func traceSlack(mode torchMode) float64 {
	if mode.precision == "fp32" {
		return 4
	}
	return 20
}
