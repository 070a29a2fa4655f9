// Package host reports facts about the machine that Linux and macOS provide in different ways.
package host

import (
	"time"

	"golang.org/x/sys/unix"
)

// TotalMemory returns the machine's physical memory in bytes, or 0 if it is unknown. It ignores the limits of the process.
func TotalMemory() int64 { return totalMemory() }

// PeakMemory returns the peak resident memory of a process in bytes, or 0 if it is unknown. Only Linux reports it.
func PeakMemory(pid int) int64 { return peakMemory(pid) }

// CPUTime returns the user and system time that this process has used. Unlike wall time, it is barely affected by other
// load on the machine.
func CPUTime() time.Duration { return readCPUClock(unix.CLOCK_PROCESS_CPUTIME_ID) }

// CPUTimeOf is like CPUTime for another running process. It returns 0 if the time is unknown. Only Linux reports it.
func CPUTimeOf(pid int) time.Duration { return cpuTimeOf(pid) }

func readCPUClock(clock int32) time.Duration {
	var used unix.Timespec
	if err := unix.ClockGettime(clock, &used); err != nil {
		return 0
	}
	return time.Duration(used.Nano())
}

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
