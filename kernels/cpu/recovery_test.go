package cpu_test

import (
	"math"
	"slices"
	"testing"

	"cohort/kernels"
	"cohort/kernels/cpu"
)

// The engine clears its partial sums when it hands them over, so an error must not leave them for the next step.
func TestEngine_FailedStepDoesNotAffectNextStep(t *testing.T) {
	shape := kernels.Shape{Skills: 3, Embed: 4, Hidden: 5, Layers: 2}
	params := kernels.InitParams(shape, 1)
	seqs := []kernels.Sequence{ // one for each thread; only the second asks for skill 2
		{ID: 1, In: []int32{0, 1, 0}, Ask: []int32{0, 1, 1}, Right: []uint8{1, 0, 1}},
		{ID: 2, In: []int32{1, 0, 1}, Ask: []int32{2, 2, 2}, Right: []uint8{0, 0, 1}},
	}
	step := func(t *testing.T, e *cpu.Engine) []float32 {
		t.Helper()
		sums := kernels.NewSums(shape)
		gradient := make([]float32, shape.ParamCount())
		ok(t, e.Load(params))
		ok(t, e.Gradients(seqs, kernels.Dropout{}, sums))
		ok(t, e.Derive(params, sums, gradient))
		return gradient
	}
	want := step(t, open(t, shape, cpu.Options{Threads: 2}))

	failures := map[string]func(t *testing.T, e *cpu.Engine) error{
		"Gradients": func(t *testing.T, e *cpu.Engine) error {
			spoiled := kernels.InitParams(shape, 1)
			spoiled.Bout()[2] = float32(math.NaN())
			ok(t, e.Load(spoiled))
			return e.Gradients(seqs, kernels.Dropout{}, kernels.NewSums(shape))
		},
		"Derive": func(t *testing.T, e *cpu.Engine) error {
			sums := kernels.NewSums(shape)
			ok(t, e.Load(params))
			ok(t, e.Gradients(seqs, kernels.Dropout{}, sums))
			spoiled := kernels.InitParams(shape, 1)
			spoiled.E()[0] = 1e20
			return e.Derive(spoiled, sums, make([]float32, shape.ParamCount()))
		},
	}
	for name, fail := range failures {
		t.Run(name, func(t *testing.T) {
			e := open(t, shape, cpu.Options{Threads: 2})
			if err := fail(t, e); err == nil {
				t.Fatal("the spoiled step succeeded, want an error")
			}
			if got := step(t, e); !slices.Equal(got, want) {
				t.Errorf("gradient after the failure = %v, want %v", got, want)
			}
		})
	}
}
