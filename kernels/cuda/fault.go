package cuda

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// ErrLost means that a fault has taken the GPU from the process that used it: every further call of the Device fails.
var ErrLost = errors.New("the GPU had a fault")

// losingResults are the CUresults after which "the process must be terminated and relaunched", as cuda.h says, and
// those of broken hardware: 214 for memory, 220 for links, and 999 for a GPU that has left the bus.
func losingResults() []int { return []int{214, 220, 700, 702, 714, 715, 716, 717, 718, 719, 999} }

// explainResult adds to an error of the driver what it means for the user, and ErrLost if the GPU can't be used any more.
func explainResult(err error) error {
	switch code := resultOf(err); {
	case errors.Is(err, ErrLost):
		return err
	case slices.Contains(losingResults(), code):
		return fmt.Errorf("%w: %w", ErrLost, err)
	case code == 221:
		return fmt.Errorf("%w: the driver's library libnvidia-ptxjitcompiler is missing", err)
	case code == 801: // which is also what a trampoline without a target returns
		return fmt.Errorf("%w: the driver lacks a function: %s", err, neededDriver(oldestISA))
	case code == 803:
		return fmt.Errorf("%w: the driver's library and its kernel module differ in version; this can happen after a driver update without a reboot", err)
	}
	return err
}

// result is the CUresult of a call that package cu lacks.
type result int

func (r result) Error() string { return fmt.Sprintf("CUDA error %d", int(r)) }

// resultOf returns the CUresult that an error wraps; 0 if it wraps none. Package cu exports no type for its own.
func resultOf(err error) int {
	for ; err != nil; err = errors.Unwrap(err) {
		if v := reflect.ValueOf(err); v.Kind() == reflect.Int {
			return int(v.Int())
		}
	}
	return 0
}
