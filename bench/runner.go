package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cohort/dkt"
	"cohort/kernels"
)

// runner runs the workloads of a Race with cohort's own implementation.
type runner struct {
	of     *Race
	engine Engine
	dense  *stepper
	train  []kernels.Sequence // in the epoch's order
	sorted []kernels.Sequence // in batches of similar lengths
}

func newRunner(r *Race) (*runner, error) {
	e, err := r.On.open(r.Epoch.Config.Shape, "")
	if err != nil {
		return nil, err
	}
	o := &runner{of: r, engine: e}
	l := Load{Name: "dense", Shape: r.Epoch.Config.Shape, Batch: r.Epoch.Config.Batch, Steps: 200}
	if o.dense, err = newStepper(l, "", r.On); err != nil {
		return nil, err
	}
	set := r.Epoch.Data.Train
	for _, k := range set.Order(r.Epoch.Config.Seed, 0) {
		o.train = append(o.train, set.Seqs[k])
	}
	o.sorted = batchByLength(o.train, r.Epoch.Config.Batch)
	return o, nil
}

func (o *runner) close() {
	_ = o.engine.Close()
	_ = o.dense.engine.Close()
}

// batchByLength returns the sequences in shuffled batches of similar length, for the fewest time steps and the least
// padding. An incomplete batch has the shortest sequences and comes last, so cutting the result restores the batches.
func batchByLength(seqs []kernels.Sequence, size int) []kernels.Sequence {
	sorted := slices.Clone(seqs)
	slices.SortStableFunc(sorted, func(a, b kernels.Sequence) int { return len(b.In) - len(a.In) })
	batches := slices.Collect(slices.Chunk(sorted, size))
	r := rand.New(rand.NewPCG(3, 7)) //nolint:gosec // benchmark data needs no secure randomness
	r.Shuffle(len(seqs)/size, func(a, b int) { batches[a], batches[b] = batches[b], batches[a] })
	return slices.Concat(batches...)
}

func (o *runner) answers(event string) int {
	if event == "dense" {
		return o.dense.answers
	}
	return countAnswers(o.train)
}

// write writes the competitors' input files to a directory as little-endian vectors. Each sequence is stored as its
// length, followed by the model's inputs, the skills to predict, and the correctness labels.
func (o *runner) write(dir string) error {
	c := o.of.Epoch.Config
	meta := map[string]any{"skills": c.Shape.Skills, "embed": c.Shape.Embed, "hidden": c.Shape.Hidden, "batch": c.Batch, "lr": c.Rate.Base}
	text, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	numbers := []float32{float32(c.Shape.Skills), float32(c.Shape.Embed), float32(c.Shape.Hidden), float32(c.Batch), float32(c.Rate.Base)}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "meta.json"), text, 0o600),
		writeBinary(dir, "meta.f32", numbers), writeBinary(dir, "weights.f32", kernels.InitParams(c.Shape, c.Seed).Data),
		writeBinary(dir, "dense.i32", flattenSequences(o.dense.seqs)), writeBinary(dir, "train.i32", flattenSequences(o.train)),
		writeBinary(dir, "sorted.i32", flattenSequences(o.sorted)), writeBinary(dir, "valid.i32", flattenSequences(o.of.Epoch.Data.Valid.Seqs)),
	)
}

func writeBinary(dir, name string, v any) error {
	var b bytes.Buffer
	if err := binary.Write(&b, binary.LittleEndian, v); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name), b.Bytes(), 0o600)
}

func flattenSequences(seqs []kernels.Sequence) (v []int32) {
	for _, s := range seqs {
		v = append(v, int32(len(s.In)))
		v = append(append(v, s.In...), s.Ask...)
		for _, r := range s.Right {
			v = append(v, int32(r))
		}
	}
	return v
}

// do runs one workload with the same code that training jobs use.
func (o *runner) do(ctx context.Context, event string) (r outcome, err error) {
	start := time.Now()
	if event == "dense" {
		if err = o.dense.loadWeights(); err == nil {
			err = o.dense.gradients(0)()
		}
		r.Seconds = time.Since(start).Seconds()
		return r, err
	}
	c := o.of.Epoch.Config
	st := dkt.NewState(c)
	start = time.Now()
	data, err := o.of.reload(ctx)
	if err != nil {
		return r, err
	}
	err = dkt.TrainNetwork(ctx, c, data, dkt.NetworkOf(o.engine, c.Shape), dkt.Member{Size: 1}, dkt.Alone{}, st, silent{})
	r.Seconds = time.Since(start).Seconds()
	if err == nil {
		r.Loss = st.History[0].Loss
		r.AUC = st.History[0].Valid.AUC
	}
	return r, err
}

// expectedLoss returns cohort's mean loss over the batches that a competitor gets.
func (o *runner) expectedLoss(ctx context.Context, event string, sorted bool) (float64, error) {
	c := o.of.Epoch.Config
	switch {
	case event == "dense":
		p := *o.dense
		p.params = kernels.InitParams(c.Shape, c.Seed)
		if err := errors.Join(p.loadWeights(), p.gradients(0)()); err != nil {
			return 0, err
		}
		return meanLoss(p.sums.Counters()[kernels.CountLoss], p.sums.Counters()[kernels.CountAnswers]), nil
	case !sorted:
		r, err := o.do(ctx, event)
		return r.Loss, err
	}
	return o.trainOnBatches(ctx, dkt.NewState(c))
}

// trainOnBatches trains on the length-sorted batches and returns the mean loss.
func (o *runner) trainOnBatches(ctx context.Context, st *dkt.State) (float64, error) {
	var loss, n int64
	c := o.of.Epoch.Config
	p := stepper{engine: o.engine, params: st.Params, sums: &kernels.Sums{Shape: c.Shape, Stays: true}}
	for some := range slices.Chunk(o.sorted, c.Batch) {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		p.seqs = some
		p.sums.Place(some)
		if err := errors.Join(p.loadWeights(), p.gradients(0)(), p.derive()); err != nil {
			return 0, err
		}
		if err := o.engine.Adam(st.Params.Data, st.Moment1, st.Moment2, &p.grad, st.NextAdam(c), kernels.AbsentNow); err != nil {
			return 0, err
		}
		loss += p.sums.Counters()[kernels.CountLoss]
		n += p.sums.Counters()[kernels.CountAnswers]
	}
	return meanLoss(loss, n), nil
}

func meanLoss(sum, n int64) float64 { return float64(sum) / kernels.FixedOne / float64(n) }
