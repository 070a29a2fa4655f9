package vector

import "unsafe"

// Arena hands out scratch memory like a stack, from one block of huge pages if the system grants them. Buffers that are
// used together then need few TLB entries, and they do not compete for the same sets of the second-level cache. The zero
// value is ready to use, by one goroutine at a time.
type Arena struct {
	block []int64
	used  int // entries of block; more than it has if Take had to allocate
	most  int // the maximum of used
}

// Used returns the position to which Release can return.
func (a *Arena) Used() int { return a.used }

// Release frees what was taken since Used returned this position. It enlarges the block if that was too small. Memory that
// was taken earlier stays valid.
func (a *Arena) Release(position int) {
	if a.used = position; a.most <= len(a.block) {
		return
	}
	// Twice the size of a huge page is enough to contain one. The block begins at its boundary, or as close to it as fits.
	need := a.most + a.most/8
	all := Allocate[int64](max(need, 2*hugePage/8))
	boundary := int(-uintptr(unsafe.Pointer(&all[0])) % hugePage / 8)
	a.block = all[min(boundary, len(all)-need)&^(cacheLine/8-1):]
}

// Take returns n entries of undefined content that begin at a cache line. n is at least 1.
func Take[T float32 | int64](a *Arena, n int) []T {
	at, lines := a.used, (n*int(unsafe.Sizeof(T(0)))+cacheLine-1)/cacheLine
	a.used += lines * cacheLine / 8
	if a.most = max(a.most, a.used); a.used > len(a.block) {
		return Allocate[T](n)
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&a.block[at])), n)
}
