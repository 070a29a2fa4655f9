// Package cuda computes a DKT training step on a GPU, with the same bits as the CPU paths (see
// ../DESIGN.md). Parameters and moments stay on the device; the host sends indices and reads only
// what other members or the caller need.
package cuda

import (
	"math/bits"
	"unsafe"
)

// Pointer is an address in a device's memory.
type Pointer uint64

// Device is a GPU. Calls take effect in order. Fill and Launch may return before they are done;
// Read waits for everything before it. When Write returns, the caller may change from. A Device is
// not safe for concurrent use.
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

// GPU describes a GPU that the driver has found.
type GPU struct {
	Name   string
	Memory int64 // bytes
}

// buffer is device memory that grows on demand. Growing loses its content.
type buffer struct {
	at   Pointer
	size int
}

// bytesOf returns the memory of v as bytes.
func bytesOf[T any](v []T) []byte {
	if len(v) == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Pointer(&v[0])), len(v)*int(unsafe.Sizeof(v[0])))
}

// reserve returns the address of b, after growing it to at least n entries of size bytes.
func (e *Engine) reserve(b *buffer, n, size int) Pointer {
	if n *= size; n <= b.size || e.err != nil {
		return b.at
	}
	e.free(b)
	b.at, e.err = e.dev.Alloc(n)
	if e.err == nil {
		b.size = n
	}
	return b.at
}

// free returns the memory of b to the device.
func (e *Engine) free(b *buffer) {
	if b.size > 0 && e.err == nil {
		e.err = e.dev.Free(b.at)
	}
	*b = buffer{}
}

// writeDevice copies from to the device, unless an earlier call has failed.
func writeDevice[T any](e *Engine, to Pointer, from []T) {
	if e.err == nil && len(from) > 0 {
		e.err = e.dev.Write(to, bytesOf(from))
	}
}

// readDevice copies from the device to to, unless an earlier call has failed.
func readDevice[T any](e *Engine, to []T, from Pointer) {
	if e.err == nil && len(to) > 0 {
		e.err = e.dev.Read(bytesOf(to), from)
	}
}

// fill sets device memory to a byte, unless an earlier call has failed.
func (e *Engine) fill(p Pointer, value byte, bytes int) {
	if e.err == nil && bytes > 0 {
		e.err = e.dev.Fill(p, value, bytes)
	}
}

// launchKernel runs a kernel on so many blocks, unless an earlier call has failed.
func launchKernel[T any](e *Engine, kernel string, blocks, threads, shared int, args T) {
	if e.err == nil && blocks > 0 {
		e.err = e.dev.Launch(kernel, blocks, threads, shared, bytesOf([]T{args}))
	}
}

// launchEach runs a kernel that processes entries independently, on as many threads as are useful.
func launchEach[T any](e *Engine, kernel string, entries int, args T) {
	const threads = 256
	launchKernel(e, kernel, min((entries+threads-1)/threads, 16*e.limits.Processors), threads, 0, args)
}

// takeError returns the first error of the device calls since it was last called, and clears it.
// After an error the device's content is unknown, so writeMaps will write its lists again.
func (e *Engine) takeError() error {
	err := e.err
	if err != nil {
		e.err, e.mapped = nil, [2][]int32{} // it may not be there
	}
	return err
}
