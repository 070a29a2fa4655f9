package usage

import (
	"runtime/debug"
	"runtime/metrics"
	"time"

	"cohort/dataplane/support/host"
)

// negligibleBytes is the memory below which a collection before each task is not worth its time.
const negligibleBytes = 64 << 20

// ownProcess is the running process.
type ownProcess struct{}

func (ownProcess) cpuTime() time.Duration { return host.CPUTime() }

// memory returns what the Go runtime holds, as GOMEMLIMIT counts it. Unlike the resident size, it is also available on macOS.
func (ownProcess) memory() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}

func (p ownProcess) releaseGarbage() {
	if p.memory() > negligibleBytes {
		debug.FreeOSMemory()
	}
}
