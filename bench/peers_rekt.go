package bench

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// ReKTRace compares the training steps of a ReKT model on the CPU with a competitor's. Both start from the same weights
// and train on the same batches. They cannot share dropout masks, so the race first checks some steps without dropout,
// and then times whole epochs with dropout. The timing covers the gradients and the optimizer, but not validation.
type ReKTRace struct {
	Load    Load  // the model and its sequences
	Batches []int // batch sizes, in sequences; each is a workload
	Threads int
	Peer    Peer
}

// ReKTPeer returns the competitor whose program, rekt.py, is in dir. python is an interpreter with PyTorch.
func ReKTPeer(dir, python string) Peer {
	// A step has hundreds of short parallel regions, so waking the threads for each would slow PyTorch down.
	command := []string{python, "-B", filepath.Join(dir, "rekt.py")}
	return Peer{Name: "torch-rekt", Label: "tuned PyTorch, fp32", Advice: torchAdvice, Command: command, Spins: true}
}

// Run runs count rounds for each batch size. In a round, cohort and then the competitor train for one epoch. It writes
// a line in Go's benchmark format for each of these epochs.
func (r *ReKTRace) Run(ctx context.Context, count int, lines io.Writer) (machine Machine, all []Versus, err error) {
	if err := r.Load.Shape.Check(); err != nil {
		return machine, nil, err
	}
	machine = Describe()
	if _, err := io.WriteString(lines, machine.header()); err != nil {
		return machine, nil, err
	}
	for _, batch := range r.Batches {
		v, err := r.runBatchSize(ctx, batch, count, lines)
		if err != nil {
			return machine, nil, fmt.Errorf("batch size %d: %w", batch, err)
		}
		all = append(all, v)
	}
	return machine, all, nil
}

// runBatchSize starts the competitor, checks its results and times the rounds.
func (r *ReKTRace) runBatchSize(ctx context.Context, batch, count int, lines io.Writer) (Versus, error) {
	own, err := newReKTRunner(r.Load, batch, r.Threads)
	if err != nil {
		return Versus{}, err
	}
	defer own.close()
	dir, err := os.MkdirTemp("", "cohort-race-")
	if err != nil {
		return Versus{}, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary
	if err := writeReKTInput(dir, own.epoch); err != nil {
		return Versus{}, err
	}
	p, err := startPeer(ctx, r.Peer, dir, r.Threads)
	if err != nil {
		return Versus{}, err
	}
	defer p.stop()
	if err := own.checkPeer(ctx, p, dir); err != nil {
		return Versus{}, err
	}
	return own.timeRounds(ctx, p, count, lines)
}

// checkPeer returns an error unless the competitor's first steps without dropout have the same results as cohort's.
func (o *rektRunner) checkPeer(ctx context.Context, p *peer, dir string) error {
	want, err := traceReKTSteps(ctx, o.epoch, o.engine)
	if err != nil {
		return err
	}
	if _, err := p.do(ctx, "check"); err != nil {
		return err
	}
	c := o.epoch.Config
	got, err := readReKTTrace(dir, c.Shape)
	if err != nil {
		return fmt.Errorf("read the results of %s: %w", p.Name, err)
	}
	if err := compareTraces(c, got, want, 1); err != nil {
		return fmt.Errorf("%s and cohort do not compute the same model: %w", p.Name, err)
	}
	return nil
}

// timeRounds runs one round as a warm-up, and then count timed rounds.
func (o *rektRunner) timeRounds(ctx context.Context, p *peer, count int, lines io.Writer) (Versus, error) {
	v := Versus{Event: fmt.Sprintf("rekt/B=%d", o.epoch.Config.Batch), Peer: p.Name, Label: p.Label, Code: p.Version}
	answers := float64(o.epoch.Data.Train.Answers())
	var ownTimes, peerTimes []float64
	for round := range count + 1 {
		own, err := o.timeEpoch(ctx)
		if err != nil {
			return v, err
		}
		theirs, err := p.do(ctx, "train")
		if err != nil {
			return v, err
		}
		if round == 0 {
			continue
		}
		v.Want = own.Loss
		v.Loss = theirs.Loss
		ownTimes = append(ownTimes, own.Seconds)
		peerTimes = append(peerTimes, theirs.Seconds)
		text := raceLine(v.Event, "cohort", answers, own.Seconds, own.Seconds)
		text += raceLine(v.Event, p.Name, answers, theirs.Seconds, own.Seconds)
		if _, err := io.WriteString(lines, text); err != nil {
			return v, err
		}
	}
	v.compare(answers, peerTimes, ownTimes)
	return v, nil
}
