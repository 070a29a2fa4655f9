// Package ballast makes the garbage collector run less often while the heap is small.
package ballast

import (
	"runtime/debug"
	"sync"
	"weak"
)

// A Ballast is memory that raises the garbage collector's heap target while it is reachable. It is never written, so it
// takes no physical memory, but it allows the same amount of additional garbage, which does.
type Ballast struct {
	// The runtime clears a whole allocation if any part of it was used before, so a single allocation would take
	// physical memory in a process that has done other work.
	pieces [][]byte
}

// pieceSize is the size of one allocation, in bytes.
const pieceSize = 1 << 20

var shared = struct { //nolint:gochecknoglobals // a process has one heap
	sync.Mutex
	bySize map[int64]weak.Pointer[Ballast]
}{bySize: map[int64]weak.Pointer[Ballast]{}}

// Get returns a Ballast of size bytes. Callers that ask for the same size share it, so the garbage of a process does not
// grow with its number of nodes. The Ballast is freed when no caller refers to it any more.
//
// A Ballast counts against the garbage collector's memory limit, so it takes at most 1/32 of that limit.
func Get(size int64) *Ballast {
	memoryLimit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
	size = min(size, memoryLimit/32)
	shared.Lock()
	defer shared.Unlock()
	if b := shared.bySize[size].Value(); b != nil {
		return b
	}
	b := &Ballast{}
	for rest := size; rest > 0; rest -= pieceSize {
		b.pieces = append(b.pieces, make([]byte, min(rest, pieceSize)))
	}
	shared.bySize[size] = weak.Make(b)
	return b
}
