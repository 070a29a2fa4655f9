package host

import (
	"time"

	"golang.org/x/sys/unix"
)

func totalMemory() int64 {
	bytes, _ := unix.SysctlUint64("hw.memsize") // 0 after an error
	return int64(bytes)
}

// peakMemory returns 0, because macOS reports the memory of other processes only through libproc, which needs cgo.
func peakMemory(int) int64 { return 0 }

// cpuTimeOf returns 0 for the same reason as peakMemory.
func cpuTimeOf(int) time.Duration { return 0 }

func cpuModel() string {
	name, _ := unix.Sysctl("machdep.cpu.brand_string") // empty after an error
	return name
}

func bootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid") // empty after an error
	return id
}
