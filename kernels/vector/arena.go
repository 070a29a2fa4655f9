package vector

import "unsafe"

// Arena is a stack allocator for scratch memory. It uses one block, on huge pages if the system grants them, so buffers
// that are used together need few TLB entries and do not compete for the same L2 cache sets. The zero value is ready to
// use. It is not safe for concurrent use.
type Arena struct {
	block   []int64
	used    int // entries in use; exceeds len(block) if Take had to allocate
	maxUsed int // high-water mark of used
}

// Used returns the current position, for a later call to Release.
func (a *Arena) Used() int { return a.used }

// Release frees all memory that was taken since Used returned the given position. Memory taken earlier stays valid. If
// the block was too small, Release replaces it with a larger one.
func (a *Arena) Release(position int) {
	a.used = position
	if a.maxUsed <= len(a.block) {
		return
	}
	// An allocation of two huge pages always contains one aligned huge page. Start the block at that page, or earlier
	// if the block would not fit otherwise.
	need := a.maxUsed + a.maxUsed/8
	all := Allocate[int64](max(need, 2*hugePage/8))
	boundary := int(-uintptr(unsafe.Pointer(&all[0])) % hugePage / 8)
	a.block = all[min(boundary, len(all)-need)&^(cacheLine/8-1):]
}

// Take returns n uninitialised entries, aligned to a cache line. n must be at least 1.
func Take[T float32 | int64](a *Arena, n int) []T {
	at := a.used
	lines := (n*int(unsafe.Sizeof(T(0))) + cacheLine - 1) / cacheLine
	a.used += lines * cacheLine / 8
	a.maxUsed = max(a.maxUsed, a.used)
	if a.used > len(a.block) {
		return Allocate[T](n)
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&a.block[at])), n)
}
