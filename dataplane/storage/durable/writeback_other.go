//go:build !linux

package durable

import "os"

// startWriteback does nothing: only Linux can begin to write a file without waiting for the result.
func startWriteback(*os.File, int64, int64) {}
