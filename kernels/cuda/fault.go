package cuda

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// ErrLost means that a fault has made the GPU unusable for the process that was using it. All later calls to the Device
// fail.
var ErrLost = errors.New("the GPU had a fault")

// fatalResults returns the CUresult codes that make the GPU unusable for this process. These are the codes for which
// cuda.h says "the process must be terminated and relaunched", and three hardware failures: 214 (memory), 220 (NVLink)
// and 999 (the GPU has fallen off the bus).
func fatalResults() []int {
	return []int{214, 220, 226, 700, 702, 714, 715, 716, 717, 718, 719, 721, 810, 911, 999}
}

// explainResult adds the driver's text and an explanation for the user to a driver error. It wraps ErrLost if the GPU is
// no longer usable.
func explainResult(err error) error {
	code := resultOf(err)
	if code == 0 || errors.Is(err, ErrLost) {
		return err
	}
	if text := driverText(code); text != "" {
		err = fmt.Errorf("%w (CUDA error %d: %s)", err, code, text)
	}
	switch {
	case slices.Contains(fatalResults(), code):
		return fmt.Errorf("%w: %w", ErrLost, err)
	case code == 46:
		return fmt.Errorf("%w: another program may be using the GPU in exclusive compute mode", err)
	case code == 221:
		return fmt.Errorf("%w: the driver's library libnvidia-ptxjitcompiler is missing", err)
	case code == 801: // our stubs (libcuda/trampolines.c) also return this if the driver lacks a function
		return fmt.Errorf("%w: the driver lacks a function: %s", err, neededDriver(oldestISA))
	case code == 803:
		return fmt.Errorf("%w: the driver's library and its kernel module differ in version; this can happen after a driver update without a reboot", err)
	}
	return err
}

// result is the CUresult of a direct driver call that package cu does not wrap.
type result int

func (r result) Error() string { return fmt.Sprintf("CUDA error %d", int(r)) }

// resultOf returns the CUresult that err wraps, or 0. It uses reflection because package cu does not export its error
// type.
func resultOf(err error) int {
	for ; err != nil; err = errors.Unwrap(err) {
		if v := reflect.ValueOf(err); v.Kind() == reflect.Int {
			return int(v.Int())
		}
	}
	return 0
}
