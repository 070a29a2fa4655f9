package bench

import (
	"errors"
	"sync"
	"time"

	"cohort/dataplane/support/host"
)

// memorySample is a process's peak resident memory up to a point in time.
type memorySample struct {
	at        int64 // Unix milliseconds
	megabytes float64
}

// samplePeakMemory samples a process's peak memory until stop is called. There are no samples on systems without /proc.
func samplePeakMemory(pid int) (stop func() []memorySample) {
	return sampleUntilStopped(func() (memorySample, error) {
		at := time.Now().UnixMilli()
		peak := host.PeakMemory(pid)
		if peak == 0 {
			return memorySample{}, errors.New("the peak memory is unknown")
		}
		return memorySample{at, float64(peak) / 1e6}, nil
	})
}

// cpuSample is the CPU time that a process has used up to a point in time.
type cpuSample struct {
	at      int64 // Unix milliseconds
	seconds float64
}

// sampleCPUTime samples a process's CPU time until stop is called. Only Linux provides samples.
func sampleCPUTime(pid int) (stop func() []cpuSample) {
	return sampleUntilStopped(func() (cpuSample, error) {
		at := time.Now().UnixMilli()
		used := host.CPUTimeOf(pid)
		if used == 0 {
			return cpuSample{}, errors.New("the CPU time is unknown")
		}
		return cpuSample{at, used.Seconds()}, nil
	})
}

// sampleUntilStopped calls read at once, then every 20 ms, and once more when stop is called. It skips failed readings.
func sampleUntilStopped[T any](read func() (T, error)) (stop func() []T) {
	var all []T
	sample := func() {
		if s, err := read(); err == nil {
			all = append(all, s)
		}
	}
	sample()
	done := make(chan struct{})
	var sampling sync.WaitGroup
	sampling.Go(func() {
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				sample()
			case <-done:
				return
			}
		}
	})
	return func() []T {
		close(done)
		sampling.Wait()
		sample()
		return all
	}
}
