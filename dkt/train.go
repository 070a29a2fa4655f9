package dkt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// Backend does one member's arithmetic for an LSTM (see NetworkOf). Its methods are documented at kernels/cpu.Engine.
// The trainer calls them all from one goroutine. DeriveShare may read only g.T() of the sums, because another goroutine
// may be modifying the rest.
type Backend interface {
	Load(p *kernels.Params) error
	Gradients(seqs []kernels.Sequence, d kernels.Dropout, g *kernels.Sums) error
	Logits(seqs []kernels.Sequence, z [][]float32) error
	DeriveShare(p *kernels.Params, g *kernels.Sums, rank, size int, d *kernels.Derived) error
	Mean(g *kernels.Sums, d *kernels.Derived, out *kernels.Gradient) error
	Norm(grad *kernels.Gradient) (float64, error)
	Adam(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error
	CatchUp(theta, m, v []float32, g *kernels.Sums) error
	Settle(theta, m, v []float32) error
}

// Reducer sums a vector exactly and in place across all members of the round. Reduce returns when v holds the sum.
// Every member makes the same calls in the same order. epoch and step identify the step that the vector belongs to, and
// a step may reduce several vectors. The trainer makes one call at a time, but not always from the same goroutine.
type Reducer interface {
	Reduce(ctx context.Context, epoch, step uint32, v []int64) error
}

// Member describes this process's place in a round, which is a span of training with a fixed set of processes.
type Member struct {
	Rank, Size int
	// Turn is called once per step and reports whether this member wants the round to end after that step. If so, all
	// members return ErrTurn. Turn may be nil.
	Turn func() bool
	Deal Partition // how to partition a step's sequences; nil means evenly
	// Threads is called before each step and each part of a validation, with the number of threads that this work can use. It
	// may change the Network's threads, and returns their number, which the trainer then uses too. It may be nil.
	Threads func(demand int) int
	OnGPU   bool // a step then needs one thread, but a validation can still use more
}

// Partition divides a step's sequences among the members and returns each rank's indices into seqs. All members must
// get the same partition. The partition affects the speed but not the results.
type Partition func(ctx context.Context, seqs []kernels.Sequence) ([][]int, error)

// Data holds the training set, and the validation set that selects the best epoch.
type Data struct {
	Train, Valid *sequence.Set
	// Best, if not nil, receives the validation logits of each new best epoch, so that the caller need not predict
	// Valid again.
	Best *Validation
}

// Errors of TrainNetwork.
var (
	ErrNoTrain = errors.New("no student has two answers in the training part of the split")
	ErrNoValid = errors.New("no student has two answers in the validation part of the split")
	// ErrTurn means that a member asked for the round to end. All members have stopped after the same step, and another
	// round can continue from the State.
	ErrTurn = errors.New("the round ended at a step boundary")
)

// TrainNetwork trains from state st until the run is done. All members of the round call it with the same Config, Data
// and State. After an error, st is at the last completed step, and another call can continue from there.
func TrainNetwork(
	ctx context.Context, c Config, d Data, n Network, member Member, r Reducer, st *State, o Observer,
) error {
	if err := c.Validate(); err != nil {
		return err
	}
	if d.Train.Len() == 0 {
		return ErrNoTrain
	}
	if d.Valid.Len() == 0 {
		return ErrNoValid
	}
	ctx, cancel := context.WithCancel(ctx)
	t := &trainer{c: c, d: d, n: n, member: member, r: r, st: st, o: o, queue: newReduceQueue(ctx, r)}
	defer t.ahead.running.Wait()
	defer t.queue.close()
	defer cancel()
	for !st.Done {
		if err := t.runEpoch(ctx); err != nil {
			return errors.Join(err, t.applyDeferred())
		}
	}
	return nil
}

// trainer is the state of one call to TrainNetwork.
type trainer struct {
	c      Config
	d      Data
	n      Network
	member Member
	r      Reducer
	st     *State
	o      Observer

	queue         *reduceQueue
	dealer        kernels.Partitioner
	current, next batch
	ahead         lookahead
	validator     *evaluator // nil until the first epoch ends
}

// batch is the sequences of a step.
type batch struct {
	all []kernels.Sequence // the sequences of all members
	own []kernels.Sequence // this member's share; empty until it is known
}

// setShare makes the sequences with the given indices this member's share.
func (b *batch) setShare(indices []int) {
	b.own = b.own[:0]
	for _, k := range indices {
		b.own = append(b.own, b.all[k])
	}
}

// drawNext fills t.next with the next batch, whose sequence indices are at the start of the given slice. With the
// default partition, it also selects this member's share. A custom Member.Deal is not called until the step begins.
func (t *trainer) drawNext(order []int32) {
	b := &t.next
	b.all = t.ahead.take(t.d.Train, order, t.c.Batch*t.c.Accumulate)
	b.own = b.own[:0]
	if t.member.Deal == nil && len(b.all) > 0 {
		b.setShare(t.dealer.Deal(b.all, t.member.Size)[t.member.Rank])
	}
}

// runEpoch runs the remaining steps of the current epoch, then ends it.
func (t *trainer) runEpoch(ctx context.Context) error {
	order := t.d.Train.Order(t.c.Seed, uint32(t.st.Epoch))
	size := t.c.Batch * t.c.Accumulate
	steps := (len(order) + size - 1) / size
	from := func(step int) []int32 { return order[min(step*size, len(order)):] }
	t.drawNext(from(t.st.Step))
	for t.st.Step < steps {
		if err := ctx.Err(); err != nil {
			return err
		}
		t.current, t.next = t.next, t.current
		t.drawNext(from(t.st.Step + 1))
		if err := t.runStep(ctx, steps); err != nil {
			return fmt.Errorf("epoch %d, step %d: %w", t.st.Epoch+1, t.st.Step+1, err)
		}
	}
	return t.finishEpoch(ctx, steps)
}

// runStep runs one step on the current batch: this member computes its share, the members reduce
// the sums, and each updates its weights. steps is the number of steps of the epoch.
func (t *trainer) runStep(ctx context.Context, steps int) error {
	st := t.st
	n := t.n
	t.member.threadsFor(t.member.stepDemand(t.c.Batch * t.c.Accumulate))
	if err := n.Begin(st.Params, st.Moment1, st.Moment2, t.current.all); err != nil {
		return err
	}
	drop := kernels.Dropout{Seed: t.c.Seed, Epoch: uint32(st.Epoch), Rate: t.c.Dropout}
	mine, err := t.ownSequences(ctx)
	if err != nil {
		return err
	}
	if p, ok := n.(Preparer); ok {
		p.Prepare(t.next.all, t.next.own)
	}
	if err := n.Gradients(mine, drop, t); err != nil {
		return err
	}
	if t.member.Turn != nil && t.member.Turn() {
		n.Counters()[kernels.CountTurn] = 1
	}
	if err := n.Reduce(t); err != nil {
		return err
	}
	norm := 0.0
	if st.Step+1 == steps || t.c.Clip > 0 {
		if norm, err = n.Norm(); err != nil {
			return err
		}
	}
	if err := t.update(norm, steps); err != nil {
		return err
	}
	counts := n.Counters()
	answers := counts[kernels.CountAnswers]
	loss := counts[kernels.CountLoss]
	t.st.Answers += answers
	t.st.Loss += loss
	t.st.Step++
	t.o.StepDone(StepReport{
		Epoch: t.st.Epoch + 1, Epochs: t.c.PlannedEpochs(t.st.Epoch), Step: t.st.Step, Steps: steps,
		Answers: answers, Loss: fixedMean(t.st.Loss, t.st.Answers), Norm: norm,
	}, func() (*State, error) { return t.st, t.applyDeferred() })
	if counts[kernels.CountTurn] > 0 {
		return ErrTurn
	}
	return nil
}

// Seat implements kernels.Reduction.
func (t *trainer) Seat() (rank, size int) { return t.member.Rank, t.member.Size }

// Start implements kernels.Reduction.
func (t *trainer) Start(v []int64) { t.queue.add(t.st.Epoch, t.st.Step, v) }

// Wait implements kernels.Reduction.
func (t *trainer) Wait() error { return t.queue.await() }

// Sum is like Start followed by Wait, but reduces on the calling goroutine. No other vector may be pending.
func (t *trainer) Sum(v []int64) error { return t.queue.reduceNow(t.st.Epoch, t.st.Step, v) }

// fixedMean converts a fixed-point sum to float64 and divides it by n.
func fixedMean(sum, n int64) float64 { return float64(sum) / kernels.FixedOne / float64(n) }

// ownSequences returns this member's share of the current batch.
func (t *trainer) ownSequences(ctx context.Context) ([]kernels.Sequence, error) {
	if t.member.Deal != nil {
		parts, err := t.member.Deal(ctx, t.current.all)
		if err != nil {
			return nil, err
		}
		t.current.setShare(parts[t.member.Rank])
	}
	return t.current.own, nil
}

// update clips the gradient, whose norm is given, and applies Adam. steps is the number of steps of the epoch.
func (t *trainer) update(norm float64, steps int) error {
	st := t.st
	a := st.nextAdam(t.c, t.c.Rate.AtStep(st.Epoch, st.Step, steps))
	if limit := t.c.Clip; limit > 0 && norm > limit {
		a.Shrink = float32(limit / norm)
	}
	return t.n.Update(st.Params, st.Moment1, st.Moment2, a, t.c.Lazy)
}

// applyDeferred applies the updates that Adam has deferred, after which the state is complete.
func (t *trainer) applyDeferred() error {
	return t.n.Settle(t.st.Params, t.st.Moment1, t.st.Moment2)
}

// NextAdam advances Power1 and Power2 by one step, and returns the parameters of the next Adam update. It uses the
// learning rate of the epoch's first step.
func (st *State) NextAdam(c Config) kernels.AdamStep { return st.nextAdam(c, c.Rate.At(st.Epoch)) }

// nextAdam is like NextAdam for the given learning rate.
func (st *State) nextAdam(c Config, rate float64) kernels.AdamStep {
	b1 := cmp.Or(c.Beta1, beta1)
	b2 := cmp.Or(c.Beta2, beta2)
	st.Power1 = float64(st.Power1 * b1)
	st.Power2 = float64(st.Power2 * b2)
	return kernels.AdamStep{
		Beta1: float32(b1), Beta2: float32(b2), Epsilon: epsilon,
		Rate: float32(rate / (1 - st.Power1)), Root: float32(1 / math.Sqrt(1-st.Power2)),
		Decay: float32(rate * c.Decay),
	}
}

// finishEpoch evaluates the weights on the validation set, keeps them if they are the best so far, and decides whether
// to stop. All members have identical logits, so they make the same decisions.
func (t *trainer) finishEpoch(ctx context.Context, steps int) error {
	st := t.st
	if err := t.applyDeferred(); err != nil {
		return err
	}
	if t.validator == nil {
		t.validator = newEvaluator(t.d.Valid, t.member, t.c.SharedMetrics)
	}
	valid, logits, err := t.validator.evaluate(ctx, t.n, st.Params, reduceCall{t.r, uint32(st.Epoch), uint32(steps)})
	if err != nil {
		return fmt.Errorf("validation after epoch %d: %w", st.Epoch+1, err)
	}
	report := EpochReport{
		Epoch: st.Epoch + 1, Rate: t.c.Rate.At(st.Epoch), Loss: fixedMean(st.Loss, st.Answers),
		Answers: st.Answers, Valid: valid,
	}
	st.Epoch++
	st.Step = 0
	st.Loss = 0
	st.Answers = 0
	report.Best = st.recordValidation(valid, t.c)
	if report.Best && t.d.Best != nil {
		*t.d.Best = Validation{Weights: st.BestHash, Logits: logits}
	}
	st.History = append(st.History, report)
	st.Done = st.isOver(t.c)
	return t.o.EpochDone(report, st)
}

// recordValidation records the validation of the epoch that has just ended and reports whether it
// is the best so far.
func (st *State) recordValidation(valid metric.Binary, c Config) bool {
	if st.Best == nil || valid.AUC > st.Mark+c.MinDelta {
		st.Mark = valid.AUC
		st.Since = 0
	} else {
		st.Since++
	}
	if st.Best != nil && (valid.AUC <= st.BestValid.AUC || !c.mayReplaceBest(st, valid.LogLoss)) {
		return false
	}
	var copying sync.WaitGroup
	copying.Go(func() { st.Best = &kernels.Params{Shape: st.Params.Shape, Data: slices.Clone(st.Params.Data)} })
	st.BestHash = kernels.HashWeights(st.Params)
	copying.Wait()
	st.BestEpoch = st.Epoch
	st.BestValid = valid
	return true
}
