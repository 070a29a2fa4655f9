package boltsum

import "runtime/debug"

// CatchFault calls f, and turns a memory fault into an error that wraps ErrCorrupt. bbolt reads its file through a
// memory map, so a bad block or a truncated file causes SIGBUS instead of a read error.
//
// Call it inside a transaction. bbolt does not release its locks if it panics while it begins a transaction.
func CatchFault(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch r := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = newCorruption("a page cannot be read")
		default:
			panic(r)
		}
	}()
	return f()
}
