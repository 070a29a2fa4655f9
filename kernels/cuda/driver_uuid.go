//go:build gpu

package cuda

// #include <cuda.h>
import "C"

import (
	"fmt"
	"unsafe"

	"gorgonia.org/cu"
)

// UUID returns the UUID of a GPU or MIG instance, as five groups of hexadecimal digits.
func UUID(ordinal int) (string, error) {
	if err := checkOrdinal(ordinal); err != nil {
		return "", err
	}
	d, err := cu.GetDevice(ordinal)
	if err != nil {
		return "", fmt.Errorf("GPU %d: %w", ordinal, err)
	}
	// Package cu calls the function's first version, which does not identify a MIG instance.
	var id [16]byte
	if code := C.cuDeviceGetUuid_v2((*C.CUuuid)(unsafe.Pointer(&id)), C.CUdevice(d)); code != 0 {
		return "", fmt.Errorf("GPU %d: read the UUID: %w", ordinal, explainResult(result(code)))
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), nil
}
