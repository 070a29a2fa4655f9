package node

import (
	"cmp"
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"cohort/worker/device"
)

// Go's default lets a heap double between collections. That suits neither of our processes. A coordinator's live heap is often
// only a few megabytes, so the collector would run many times a second under load. A worker's heap may hold gigabytes of
// answers, which have no pointers and so cost a collection nothing.
const (
	heapHeadroom     = 128 << 20 // garbage that may always accumulate between collections, in bytes
	defaultGCPercent = 100
	minGCPercent     = 20
	maxGCPercent     = 800
)

// RelaxCollector lets a small heap grow by up to 128 MiB between garbage collections, until ctx ends. A large heap grows in
// proportion to what a collection must scan. It affects the whole process, and does nothing if the environment sets GOGC.
func RelaxCollector(ctx context.Context) { tuneCollector(ctx, maxGCPercent) }

// TightenCollector is like RelaxCollector, but a small heap keeps Go's default.
func TightenCollector(ctx context.Context) { tuneCollector(ctx, defaultGCPercent) }

func tuneCollector(ctx context.Context, maxPercent int) {
	if os.Getenv("GOGC") != "" {
		return
	}
	if ctx.Err() != nil {
		debug.SetGCPercent(defaultGCPercent)
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}, {Name: "/gc/scan/stack:bytes"}}
	metrics.Read(samples)
	live := samples[0].Value.Uint64()
	scanned := min(samples[1].Value.Uint64(), live)
	stacks := samples[2].Value.Uint64()
	limit := uint64(debug.SetMemoryLimit(-1)) //nolint:gosec // a negative argument only reads the limit, which is positive
	debug.SetGCPercent(min(gcPercent(live+stacks, allowedGarbage(scanned+stacks, limit)), maxPercent))
	runtime.AddCleanup(new([64]byte), func(ctx context.Context) { tuneCollector(ctx, maxPercent) }, ctx) // runs after the next collection
}

// allowedGarbage returns the bytes that may accumulate before a collection that must scan the given bytes. The caches of students
// have many pointers, so a process with room uses up to a quarter of its limit to scan them less often.
func allowedGarbage(scanned, limit uint64) uint64 { return max(scanned, min(3*scanned, limit/4)) }

// gcPercent returns the value of GOGC for a live heap, given the result of allowedGarbage.
func gcPercent(live, garbage uint64) int {
	return int(min(max(100*max(heapHeadroom, garbage)/max(live, 1), minGCPercent), maxGCPercent))
}

// collectorLimitPercent is the part of a node's memory that the Go runtime may fill. The rest is for memory that the runtime
// does not count, and for allocations during a collection.
const collectorLimitPercent = 90

// LimitCollector gives a node's memory limit to the garbage collector, so that garbage does not crash a node whose data fits.
// configuredMB is 0 if only the operating system limits the memory. LimitCollector affects the whole process until restore is
// called, and does nothing if the environment sets GOMEMLIMIT.
func LimitCollector(configuredMB int64) (restore func()) {
	limit := collectorLimit(configuredMB, device.Inventory().MemoryMB)
	if limit == 0 || os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	previous := debug.SetMemoryLimit(limit)
	return func() { debug.SetMemoryLimit(previous) }
}

// collectorLimit returns the collector's limit in bytes. In the arguments and the result, 0 means no limit.
func collectorLimit(configuredMB, detectedMB int64) int64 {
	return (smallerLimit(configuredMB, detectedMB) << 20) * collectorLimitPercent / 100
}

// usableMemory returns the bytes from which a node sizes its caches: the smallest of the configured limit, the operating
// system's limits and GOMEMLIMIT. In the argument and the result, 0 means no limit.
func usableMemory(configuredMB int64) int64 {
	bytes := smallerLimit(configuredMB, device.Inventory().MemoryMB) << 20
	runtimeLimit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
	if os.Getenv("GOMEMLIMIT") == "" || runtimeLimit == math.MaxInt64 {
		return bytes
	}
	return smallerLimit(bytes, runtimeLimit)
}

// smallerLimit returns the smaller of two limits, where 0 means no limit.
func smallerLimit(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
