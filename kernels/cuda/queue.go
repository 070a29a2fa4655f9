package cuda

import "unsafe"

// Queue issues an engine's calls to a device and keeps the first error, so that the engine need not check each call.
// After an error, it skips all calls until TakeError is called.
type Queue struct {
	dev    Device
	limits Limits
	err    error
	word   Buffer // output of the kernel that Peak runs
	// words is the result of viewWords, unless the device lends its own memory. The pointer keeps Queue comparable.
	words *[]int64
}

// NewQueue returns a queue for the device d.
func NewQueue(d Device) *Queue { return &Queue{dev: d, limits: d.Limits(), words: new([]int64)} }

// Close closes the device.
func (q *Queue) Close() error { return q.dev.Close() }

// TakeError returns and clears the first error since the previous call to TakeError.
func (q *Queue) TakeError() error {
	err := q.err
	q.err = nil
	return err
}

// flusher is a Device that holds its asynchronous calls back until a flush or a call that waits.
type flusher interface{ flush() error }

// Flush makes the device start the calls so far, and does not wait for them. Call it before the host turns to other
// work, unless a read follows.
func (q *Queue) Flush() {
	if d, ok := q.dev.(flusher); ok && q.err == nil {
		q.err = d.flush()
	}
}

// Buffer is device memory that grows on demand. Growing loses its content.
type Buffer struct {
	at   Pointer
	size int
}

// At returns the buffer's address.
func (b *Buffer) At() Pointer { return b.at }

// Reserve returns the address of b, after growing it to at least n entries of size bytes.
func (q *Queue) Reserve(b *Buffer, n, size int) Pointer {
	n *= size
	if n <= b.size || q.err != nil {
		return b.at
	}
	if b.size > 0 {
		q.err = q.dev.Free(b.at)
	}
	*b = (Buffer{})
	if q.err == nil {
		b.at, q.err = q.dev.Alloc(n)
	}
	if q.err == nil {
		b.size = n
	}
	return b.at
}

// bytesOf returns the memory of v as bytes.
func bytesOf[T any](v []T) []byte {
	if len(v) == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Pointer(&v[0])), len(v)*int(unsafe.Sizeof(v[0])))
}

// Write copies a slice to the device.
func Write[T any](q *Queue, to Pointer, from []T) {
	if q.err == nil && len(from) > 0 {
		q.err = q.dev.Write(to, bytesOf(from))
	}
}

// Read copies device memory into a slice.
func Read[T any](q *Queue, to []T, from Pointer) {
	if q.err == nil && len(to) > 0 {
		q.err = q.dev.Read(bytesOf(to), from)
	}
}

// Fill sets a range of device memory to one byte value.
func (q *Queue) Fill(p Pointer, value byte, bytes int) {
	if q.err == nil && bytes > 0 {
		q.err = q.dev.Fill(p, value, bytes)
	}
}

// Launch runs a kernel on the given number of blocks. args must mirror the kernel's argument struct.
func Launch[T any](q *Queue, kernel string, blocks, threads, shared int, args T) {
	if q.err == nil && blocks > 0 {
		q.err = q.dev.Launch(kernel, blocks, threads, shared, bytesOf([]T{args}))
	}
}

// LaunchEach runs a kernel that processes entries independently, on as many threads as are useful.
func LaunchEach[T any](q *Queue, kernel string, entries int, args T) {
	const threads = 256
	Launch(q, kernel, min((entries+threads-1)/threads, 16*q.limits.Processors), threads, 0, args)
}
