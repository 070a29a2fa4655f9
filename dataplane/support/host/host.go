// Package host reports facts about the machine that Linux and macOS provide in different ways.
package host

import "golang.org/x/sys/unix"

// TotalMemory returns the machine's physical memory in bytes, or 0 if it is unknown. It ignores the limits of the process.
func TotalMemory() int64 { return totalMemory() }

// PeakMemory returns the peak resident memory of a process in bytes, or 0 if it is unknown. Only Linux reports it.
func PeakMemory(pid int) int64 { return peakMemory(pid) }

// CPUModel returns the name of the machine's CPU, or "" if it is unknown.
func CPUModel() string { return cpuModel() }

// BootID returns a random ID that the kernel generates at each boot, or "" if it is unknown.
func BootID() string { return bootID() }

// DiskSpace returns the size of the file system that holds dir, and the space that an unprivileged process can still
// use, in bytes.
func DiskSpace(dir string) (total, free int64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, err
	}
	blockSize := int64(s.Bsize) // the field's type depends on the platform
	return int64(s.Blocks) * blockSize, int64(s.Bavail) * blockSize, nil
}
