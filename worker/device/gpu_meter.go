package device

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	gpuReadInterval = 2 * time.Second
	gpuReadTimeout  = 5 * time.Second // a read that takes longer discards the GPU's previous readings
)

// ReadGPU returns the readings of the GPU with a CUDA ordinal. If some queries fail, it returns the other readings together with
// the error. It is called concurrently for different GPUs, and may block forever.
type ReadGPU func(ordinal int) (wire.GPUUse, error)

// GPUMeter reads GPUs in the background, so that its callers never wait for the driver.
type GPUMeter struct {
	read ReadGPU
	log  *slog.Logger

	mu        sync.Mutex // guards the elements of the fields below, which are indexed by ordinal
	latest    []wire.GPUUse
	isFailing []bool
}

// NewGPUMeter returns a meter for count GPUs.
func NewGPUMeter(count int, read ReadGPU, log *slog.Logger) *GPUMeter {
	return &GPUMeter{read: read, log: log, latest: make([]wire.GPUUse, count), isFailing: make([]bool, count)}
}

// Use returns the latest readings, by ordinal.
func (m *GPUMeter) Use() []wire.GPUUse {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.latest)
}

// Run reads the GPUs until ctx ends. A call into the driver cannot be canceled, so Run does not wait for a read in progress.
func (m *GPUMeter) Run(ctx context.Context) {
	var wg sync.WaitGroup
	for ordinal := range m.latest {
		wg.Go(func() {
			for ctx.Err() == nil {
				m.readOnce(ctx, ordinal)
				sleep.For(ctx, gpuReadInterval)
			}
		})
	}
	wg.Wait()
}

// readOnce reads a GPU and records the result. It keeps waiting after the timeout, because every further read of a hung GPU
// would block another thread.
func (m *GPUMeter) readOnce(ctx context.Context, ordinal int) {
	var use wire.GPUUse
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		use, err = m.read(ordinal)
	}()
	timeout := time.After(gpuReadTimeout)
	for {
		select {
		case <-done:
			m.recordReading(ordinal, use, err)
			return
		case <-timeout:
			m.recordReading(ordinal, wire.GPUUse{}, fmt.Errorf("NVML has not responded for %v", gpuReadTimeout))
		case <-ctx.Done():
			return
		}
	}
}

// recordReading replaces a GPU's readings. It logs only the first of consecutive errors.
func (m *GPUMeter) recordReading(ordinal int, use wire.GPUUse, err error) {
	m.mu.Lock()
	wasFailing := m.isFailing[ordinal]
	m.isFailing[ordinal] = err != nil
	m.latest[ordinal] = use
	m.mu.Unlock()
	if err != nil && !wasFailing {
		m.log.Warn("cannot read a GPU's usage", "gpu", ordinal, "error", err)
	}
}
