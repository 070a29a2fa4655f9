// Package cuda computes DKT training steps on a GPU with CUDA. The results are bit-identical to
// those of the CPU paths (see ../DESIGN.md). Parameters and optimizer moments stay on the device.
// The host sends indices and reads back only the data that the caller or other members of the
// training round need.
package cuda

import "math/bits"

// Pointer is an address in a device's memory.
type Pointer uint64

// Device is a GPU. Calls take effect in order. Free, Write, Fill and Launch may be asynchronous, in which case a later
// call returns their error. They may not even start before the next Read or Queue.Flush. Read waits for all earlier
// calls. The caller may reuse Write's buffer as soon as Write returns. A Device is not safe for concurrent use.
type Device interface {
	Limits() Limits
	Alloc(bytes int) (Pointer, error) // the memory is uninitialised
	Free(p Pointer) error
	Write(to Pointer, from []byte) error
	Read(to []byte, from Pointer) error
	Fill(p Pointer, value byte, bytes int) error
	// Launch runs a kernel from any module in ptx/. threads and shared are the number of threads and the bytes of
	// shared memory per block. args holds the raw bytes of the kernel's argument struct.
	Launch(kernel string, blocks, threads, shared int, args []byte) error
	Close() error
}

// Limits describes the capacity of a device.
type Limits struct {
	Processors int    // streaming multiprocessors
	Clusters   [4]int // number of clusters of 1, 2, 4 and 8 blocks that can run at once, with one multiprocessor per block
	Shared     int    // bytes of shared memory that a block may use
	Memory     int    // bytes of device memory that an engine may allocate
	HasBF16    bool   // whether the tensor cores multiply bf16, as they do from compute capability 8.0
}

// clusters returns how many clusters of the given size can run at once.
func (l Limits) clusters(blocks int) int { return l.Clusters[bits.TrailingZeros(uint(blocks))] }

// Open opens a GPU in this process. After a GPU fault, the process cannot use any GPU again; use Start to avoid that
// risk. For share, see Options.Share.
func Open(ordinal int, share float64) (Device, error) {
	return openGPU(Options{Ordinal: ordinal, Share: share})
}

// GPU describes a GPU that the driver has found.
type GPU struct {
	Name   string
	Memory int64 // bytes
	// Capability is the compute capability, such as 8.6.
	Capability float64
	// Exclusive means that the GPU's compute mode allows only one process at a time.
	Exclusive bool
}
