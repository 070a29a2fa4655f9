package device

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/rekt"
)

// ErrWrongResults means that the GPU and the CPU computed different weights.
var ErrWrongResults = errors.New("the GPU's weights differ from the CPU's")

// checkTimeout stops a check whose kernels hang. It is long enough for the driver to compile the kernels.
const checkTimeout = 5 * time.Minute

// OpenGPU is a function that opens a GPU, such as cuda.Start. The device may be used until ctx ends.
type OpenGPU func(ctx context.Context, o cuda.Options) (cuda.Device, error)

// CheckGPU trains each kind of model for a few steps on a GPU and on the CPU. It returns an error unless the weights are identical.
func CheckGPU(ctx context.Context, open OpenGPU, o cuda.Options) error {
	ctx, cancel := context.WithTimeoutCause(ctx, checkTimeout, fmt.Errorf("%w: its check did not end within %v", cuda.ErrLost, checkTimeout))
	defer cancel()
	d, err := open(ctx, o)
	if err == nil {
		err = errors.Join(checkModels(ctx, d), d.Close())
	}
	return cmp.Or(context.Cause(ctx), err)
}

func checkModels(ctx context.Context, d cuda.Device) error {
	for _, hidden := range []int{24, 200} { // narrow and wide models use different kernels
		if err := checkDKT(d, hidden); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return checkReKT(d)
}

const checkSkills, checkItems = 5, 7

func checkDKT(d cuda.Device, hidden int) error {
	s := kernels.Shape{Skills: checkSkills, Embed: 8, Hidden: hidden, Layers: 1}
	onGPU, err := cuda.New(s, d, cuda.FP32)
	if err != nil {
		return err
	}
	onCPU, err := cpu.New(s, cpu.Options{Threads: 1})
	if err != nil {
		return err
	}
	return errors.Join(compareTraining("dkt", s, dkt.NetworkOf(onGPU, s), dkt.NetworkOf(onCPU, s)), onCPU.Close())
}

func checkReKT(d cuda.Device) error {
	s := rekt.NewShape(checkSkills, checkItems, 32)
	onGPU, err := rektcuda.New(s, d)
	if err != nil {
		return err
	}
	onCPU, err := rekt.New(s, rekt.Options{Threads: 1})
	if err != nil {
		return err
	}
	return errors.Join(compareTraining(rekt.Name, s, onGPU, onCPU), onCPU.Close())
}

func compareTraining(kind string, s kernels.Shape, onGPU, onCPU dkt.Network) error {
	want, err := trainBriefly(s, onCPU)
	if err != nil {
		return fmt.Errorf("train %s on the CPU: %w", kind, err)
	}
	got, err := trainBriefly(s, onGPU)
	if err != nil {
		return fmt.Errorf("train %s on the GPU: %w", kind, err)
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("%w after training %s with %d units", ErrWrongResults, kind, s.Hidden)
	}
	return nil
}

// trainBriefly trains two steps with dropout, and returns the weights followed by the Adam moments.
func trainBriefly(s kernels.Shape, n dkt.Network) ([]float32, error) {
	p := kernels.InitParams(s, 1)
	seqs := checkSequences(s)
	m := make([]float32, len(p.Data))
	v := make([]float32, len(p.Data))
	for epoch := range uint32(2) {
		if err := n.Begin(p, m, v, seqs); err != nil {
			return nil, err
		}
		if err := n.Gradients(seqs, kernels.Dropout{Seed: 1, Epoch: epoch, Rate: 0.1}, singleMember{}); err != nil {
			return nil, err
		}
		if err := n.Reduce(singleMember{}); err != nil {
			return nil, err
		}
		if err := n.Update(p, m, v, kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 1, Epsilon: 1e-8}, false); err != nil {
			return nil, err
		}
	}
	err := n.Settle(p, m, v)
	return slices.Concat(p.Data, m, v), err
}

// checkSequences returns a few short sequences of different lengths, for a model of shape s.
func checkSequences(s kernels.Shape) []kernels.Sequence {
	seqs := make([]kernels.Sequence, 3)
	for k := range seqs {
		q := kernels.Sequence{ID: uint32(k), Items: []int32{1}}
		skill := int32(k)
		right := int32(1)
		for t := range int32(3 + k) {
			q.In = append(q.In, skill+checkSkills*right)
			skill = (skill + t) % checkSkills
			right = (t + int32(k)) % 2
			q.Ask = append(q.Ask, skill)
			q.Right = append(q.Right, uint8(right))
			q.Items = append(q.Items, 1+3*t%checkItems)
		}
		if s.Clocks != rekt.NoClock {
			for t := range q.Items {
				asked := int64(1000) << (3 * t) // in milliseconds: the pauses range from seconds to hours
				q.Asked = append(q.Asked, asked)
				q.Answered = append(q.Answered, asked+500)
			}
		}
		seqs[k] = q
	}
	return seqs
}

// singleMember is the kernels.Reduction for training with a single member.
type singleMember struct{}

func (singleMember) Seat() (rank, size int) { return 0, 1 }
func (singleMember) Start([]int64)          {}
func (singleMember) Wait() error            { return nil }
