//go:build gpu

package cuda

// #include <cuda.h>
import "C"

import (
	"unsafe"

	"gorgonia.org/cu"
)

// pin implements pinner. If the driver refuses, all writes stay synchronous.
func (g *gpu) pin(memory []byte) {
	_ = g.do(func() error { // ignore the error: after a fault, the next call fails too
		if C.cuMemHostRegister(unsafe.Pointer(&memory[0]), C.size_t(len(memory)), 0) == 0 {
			g.pinned = memory
		}
		return nil
	})
}

func (g *gpu) isPinned(data []byte) bool {
	offset := uintptr(unsafe.Pointer(&data[0])) - uintptr(unsafe.Pointer(unsafe.SliceData(g.pinned)))
	return offset < uintptr(len(g.pinned))
}

// Write is asynchronous if the source is in pinned memory. Otherwise it waits for earlier kernels and then copies.
func (g *gpu) Write(to Pointer, from []byte) error {
	return g.do(func() error {
		return g.tracer.time(traceWrite, func() error { return g.write(to, from) })
	})
}

func (g *gpu) write(to Pointer, from []byte) error {
	if !g.isPinned(from) {
		return cu.MemcpyHtoD(cu.DevicePtr(to), unsafe.Pointer(&from[0]), int64(len(from)))
	}
	g.isCopying = true
	if r := C.cuMemcpyHtoDAsync(C.CUdeviceptr(to), unsafe.Pointer(&from[0]), C.size_t(len(from)), nil); r != 0 {
		return result(r)
	}
	return nil
}

// finishWrites implements pinner.
func (g *gpu) finishWrites() error {
	if !g.isCopying {
		return nil
	}
	g.isCopying = false
	return g.do(cu.Synchronize)
}
