package cuda

import (
	"math"
	"slices"
	"unsafe"
)

// NoError is the value of an error mark in which no kernel has recorded an error.
const NoError = ^uint64(0)

// viewer is a Device that can lend the memory into which it reads, and can read while its caller works.
type viewer interface {
	// view starts to read at most stagingBytes, calls meanwhile, and waits for the data. The result is valid until the
	// next call to the device.
	view(from Pointer, bytes int, meanwhile func()) ([]byte, error)
}

// viewWords reads n words with one wait, and calls meanwhile while the device works. The result is valid until the next
// use of q. It is nil after an error.
func (q *Queue) viewWords(from Pointer, n int, meanwhile func()) []int64 {
	if d, ok := q.dev.(viewer); ok && q.err == nil && 8*n <= stagingBytes {
		var data []byte
		if data, q.err = d.view(from, 8*n, meanwhile); q.err != nil {
			return nil
		}
		return unsafe.Slice((*int64)(unsafe.Pointer(&data[0])), n)
	}
	q.Flush()
	meanwhile()
	words := slices.Grow((*q.words)[:0], n)[:n]
	*q.words = words
	Read(q, words, from)
	if q.err != nil {
		return nil
	}
	return words
}

// normState lets the gradient's norm arrive with a read that the step needs anyway. The model expects a step to need the
// norm if the previous step did, which is always true with gradient clipping.
type normState struct {
	requested string // the kernel that Norm was called with in this step, or ""
	expected  string // the same for the previous step
	isDue     bool   // the next ReadSums computes the norm
	isKnown   bool   // value is the norm of the current gradient
	value     float64
}

// normBlocks returns the number of partial sums of the norm.
func (d *Model) normBlocks() int { return (d.n + 255) / 256 }

// TrailerLen returns the number of 8-byte words that an engine must reserve after its sums: the error mark, and room for
// the partial sums of the norm.
func (d *Model) TrailerLen() int { return 1 + d.normBlocks() }

// BeginMean returns the address of the mean gradient. The caller must then launch the kernels that compute it.
func (d *Model) BeginMean() Pointer {
	d.norm.isKnown = false
	d.norm.isDue = d.norm.expected != ""
	return d.queue.Reserve(&d.Grad, d.n, 4)
}

// ReadSums reads the error mark at the given address and the n words before it, with one wait. After BeginMean, the same
// read brings the norm if the step is expected to need it. The sums are valid until the next use of the queue.
//
// meanwhile, if not nil, is called while the device works. It must not use the queue.
func (d *Model) ReadSums(mark Pointer, n int, meanwhile func()) (sums []int64, markValue uint64, err error) {
	blocks := 0
	if d.norm.isDue {
		d.norm.isDue = false
		blocks = d.normBlocks()
		d.launchNorm(d.norm.expected, mark+8)
	}
	if meanwhile == nil {
		meanwhile = func() {}
	}
	words := d.queue.viewWords(mark-Pointer(8*n), n+1+blocks, meanwhile)
	if err := d.queue.TakeError(); err != nil {
		return nil, 0, err
	}
	if blocks > 0 {
		d.norm.value = normOfBlocks(words[n+1:])
		d.norm.isKnown = true
	}
	return words[:n], uint64(words[n]), nil
}

// Norm returns the L2 norm of the gradient, summed in the same order as in kernels.Norm. kernel is the name under which
// the caller's module exports norm from src/point.cuh.
func (d *Model) Norm(kernel string) (float64, error) {
	d.norm.requested = kernel
	if d.norm.isKnown {
		return d.norm.value, nil
	}
	at := d.queue.Reserve(&d.norms, d.normBlocks(), 8)
	d.launchNorm(kernel, at)
	blocks := d.queue.viewWords(at, d.normBlocks(), func() {})
	return normOfBlocks(blocks), d.queue.TakeError()
}

func (d *Model) launchNorm(kernel string, to Pointer) {
	LaunchEach(d.queue, kernel, d.normBlocks(), normArgs{to, d.Grad.at, int64(d.n)})
}

// normOfBlocks returns the norm, given the bits of its float64 partial sums.
func normOfBlocks(blocks []int64) float64 {
	total := 0.0
	for _, bits := range blocks {
		total += math.Float64frombits(uint64(bits))
	}
	return math.Sqrt(total)
}
