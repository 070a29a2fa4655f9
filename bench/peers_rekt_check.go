package bench

import (
	"fmt"
	"math"

	"cohort/dkt"
	"cohort/kernels"
)

// checkedSteps is the number of optimizer steps whose results a ReKTRace compares.
const checkedSteps = 8

// The maximum differences that count as the same computation.
const (
	stepLossTolerance = 1e-4 // relative to the step's loss
	// updateTolerance is relative to the L2 norm of a tensor's change in training. It is wider, because Adam magnifies
	// the rounding errors of gradients near zero.
	updateTolerance = 1e-2
)

// rektTrace holds the results of the checked steps.
type rektTrace struct {
	losses  []float32 // the mean loss of each step
	weights []float32 // after the last step, in the order of Params.Data
}

// compareTraces returns an error that names the first loss or tensor in which got differs from want. The losses alone
// would miss an error in the update of item rows, because few items recur within the checked steps. slack multiplies
// the tolerances.
func compareTraces(c dkt.Config, got, want rektTrace, slack float64) error {
	for step, loss := range want.losses {
		difference := math.Abs(float64(got.losses[step] - loss))
		if !(difference <= slack*stepLossTolerance*float64(loss)) {
			return fmt.Errorf("the loss of step %d is %.6f, want %.6f", step+1, got.losses[step], loss)
		}
	}
	initial := kernels.InitParams(c.Shape, c.Seed).Data
	first := 0
	for _, tensor := range c.Shape.Tensors() {
		end := first + tensor.Len()
		update := euclideanDistance(want.weights[first:end], initial[first:end])
		difference := euclideanDistance(want.weights[first:end], got.weights[first:end])
		if !(difference <= slack*updateTolerance*update) {
			return fmt.Errorf("after %d steps, tensor %s differs by %.1f%% of its update", checkedSteps, tensor.Name, 100*difference/update)
		}
		first = end
	}
	return nil
}

// euclideanDistance returns the Euclidean distance between two vectors.
func euclideanDistance(a, b []float32) float64 {
	sum := 0.0
	for k := range a {
		d := float64(a[k] - b[k])
		sum += d * d
	}
	return math.Sqrt(sum)
}
