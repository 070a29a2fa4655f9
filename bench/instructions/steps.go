package main

import (
	"errors"
	"math/rand/v2"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/rekt"
)

// The sizes of the course.
const (
	skills = 124
	items  = 9000
)

// stepWorkloads returns a training step of each model, with its default size, batch size and dropout rate. The
// sequences of dkt are short, because QEMU emulates only a few million multiply-adds per second.
func stepWorkloads() ([]workload, error) {
	rektShape := rekt.NewShape(skills, items, 32)
	rektShape.Clocks = kernels.OneClock
	rektShape.Floor = true
	rektEngine, err := rekt.New(rektShape, rekt.Options{Threads: 1})
	if err != nil {
		return nil, err
	}
	dktShape := kernels.Shape{Skills: skills, Embed: 200, Hidden: 200, Layers: 1}
	dktEngine, err := cpu.New(dktShape, cpu.Options{Threads: 1})
	if err != nil {
		return nil, err
	}
	return []workload{
		{"step/rekt", trainingStep(rektEngine, rektShape, randomBatch(32, 120), 0.3)},
		{"step/dkt", trainingStep(dkt.NetworkOf(dktEngine, dktShape), dktShape, randomBatch(64, 30), 0.1)},
	}, nil
}

// trainingStep computes the gradient of a batch, and updates the weights with Adam.
func trainingStep(network dkt.Network, shape kernels.Shape, sequences []kernels.Sequence, dropout float64) func() error {
	weights := kernels.InitParams(shape, 1)
	m := make([]float32, len(weights.Data))
	v := make([]float32, len(weights.Data))
	adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.001, Root: 1, Epsilon: 1e-8}
	return func() error {
		return errors.Join(
			network.Begin(weights, m, v, sequences),
			network.Gradients(sequences, kernels.Dropout{Rate: dropout}, singleMember{}),
			network.Reduce(singleMember{}),
			network.Update(weights, m, v, adam, false),
		)
	}
}

func randomBatch(size, maxSteps int) []kernels.Sequence {
	sequences := make([]kernels.Sequence, size)
	for id := range sequences {
		sequences[id] = randomSequence(uint32(id), maxSteps)
	}
	return sequences
}

// randomSequence returns at least two steps. As in real logs, skills come in runs, and most items are new to the student.
func randomSequence(id uint32, maxSteps int) kernels.Sequence {
	random := rand.New(rand.NewPCG(2, uint64(id)))
	skill := random.Int32N(skills)
	now := int64(1e12)
	s := kernels.Sequence{ID: id, Items: []int32{1 + random.Int32N(items)}, Answered: []int64{now}}
	for range 2 + random.IntN(maxSteps-1) {
		s.In = append(s.In, skill+skills*random.Int32N(2))
		if random.IntN(4) == 0 {
			skill = random.Int32N(skills)
		}
		item := 1 + random.Int32N(items)
		if random.IntN(6) == 0 {
			item = s.Items[random.IntN(len(s.Items))]
		}
		now += 1000 << random.IntN(18) // a second to 36 hours
		s.Ask = append(s.Ask, skill)
		s.Right = append(s.Right, uint8(random.IntN(2)))
		s.Items = append(s.Items, item)
		s.Answered = append(s.Answered, now)
	}
	s.Asked = s.Answered
	return s
}

// singleMember is the kernels.Reduction of a job with one worker.
type singleMember struct{}

func (singleMember) Seat() (rank, size int) { return 0, 1 }
func (singleMember) Start([]int64)          {}
func (singleMember) Wait() error            { return nil }
