package serve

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
