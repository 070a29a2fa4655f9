// Package textblock makes many short strings with few allocations.
package textblock

import "strings"

// blockBytes is the size of an allocation. It is small, because one string keeps its whole block in memory.
const blockBytes = 1024

// Allocator copies strings into shared blocks. The zero value is ready to use, and must not be copied after its first use.
type Allocator struct{ block strings.Builder }

// FromBytes returns string(text).
func (a *Allocator) FromBytes(text []byte) string {
	start := a.reserve(len(text))
	a.block.Write(text)
	return a.block.String()[start:]
}

// Clone returns a copy of text.
func (a *Allocator) Clone(text string) string {
	start := a.reserve(len(text))
	a.block.WriteString(text)
	return a.block.String()[start:]
}

// reserve makes room for n bytes, and returns their offset in the block.
func (a *Allocator) reserve(n int) int {
	if a.block.Len()+n > a.block.Cap() {
		a.block.Reset()
		a.block.Grow(max(n, blockBytes))
	}
	return a.block.Len()
}
