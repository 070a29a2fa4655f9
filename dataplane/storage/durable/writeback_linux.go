package durable

import (
	"os"

	"golang.org/x/sys/unix"
)

// startWriteback has the kernel begin to write a range of a file to the disk. It does not wait for the result, so a write error is left
// for the next Sync to report.
func startWriteback(f *os.File, offset, size int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, size, unix.SYNC_FILE_RANGE_WRITE) // only a hint
}
