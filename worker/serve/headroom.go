package serve

import (
	"runtime/debug"

	"cohort/worker/device"
)

// maxHeadroom is the maximum size of the GC ballast in bytes.
const maxHeadroom = 128 << 20

// headroomFor returns the size of the GC ballast in bytes, for a process that may use memoryMB MiB (0 if unknown). The
// ballast itself takes no physical memory, but it allows the same amount of additional garbage, which does. A small
// container therefore gets a smaller ballast.
func headroomFor(memoryMB int64) int64 {
	if memoryMB == 0 {
		return maxHeadroom
	}
	return min(maxHeadroom, (memoryMB<<20)/32)
}

// usableMemoryMB returns the memory that the process may use. It includes the garbage collector's limit, because the ballast
// counts against that limit.
func usableMemoryMB() int64 {
	collectorLimit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
	return min(device.Inventory().MemoryMB, collectorLimit>>20)
}
