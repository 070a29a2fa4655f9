// Package cuda computes DKT training steps on a GPU with CUDA. The results are bit-identical to
// those of the CPU paths (see ../DESIGN.md). Parameters and optimizer moments stay on the device.
// The host sends indices and reads back only the data that the caller or other members of the
// training round need.
package cuda

import "math/bits"

// Pointer is an address in a device's memory.
type Pointer uint64

// Device is a GPU. Calls take effect in order. Free, Write, Fill and Launch may return before they are done, and
// leave their error to a later call; Read waits for everything before it. When Write returns, the caller may
// change from. A Device is not safe for concurrent use.
type Device interface {
	Limits() Limits
	Alloc(bytes int) (Pointer, error) // with undefined content
	Free(p Pointer) error
	Write(to Pointer, from []byte) error
	Read(to []byte, from Pointer) error
	Fill(p Pointer, value byte, bytes int) error
	// Launch runs a kernel of any module in ptx/ on blocks of so many threads, each block with shared
	// bytes of shared memory. args has the bytes of the kernel's argument struct.
	Launch(kernel string, blocks, threads, shared int, args []byte) error
	Close() error
}

// Limits say what a device has room for.
type Limits struct {
	Processors int    // streaming multiprocessors
	Clusters   [4]int // how many clusters of 1, 2, 4 and 8 blocks run at a time, with a processor for each block
	Shared     int    // bytes of shared memory that a block may use
	Memory     int    // bytes of device memory that an engine may allocate
}

// clusters returns how many clusters of so many blocks run at a time.
func (l Limits) clusters(blocks int) int { return l.Clusters[bits.TrailingZeros(uint(blocks))] }

// Open opens a GPU in this process, which a fault leaves without any until it ends: see Start. share is as in Options.
func Open(ordinal int, share float64) (Device, error) {
	return openGPU(Options{Ordinal: ordinal, Share: share})
}

// GPU describes a GPU that the driver has found.
type GPU struct {
	Name   string
	Memory int64 // bytes
	// Capability is the compute capability, such as 8.6.
	Capability float64
}
