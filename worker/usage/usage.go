// Package usage measures the CPU time and the memory of tasks. The operating system measures whole processes, so the figures are
// estimates if a task shares its process.
package usage

import (
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// sampleEvery is the interval between readings of the memory. The Go runtime releases memory slowly, so a peak lasts longer than that.
const sampleEvery = 250 * time.Millisecond

// process is the process in which the tasks run.
type process interface {
	cpuTime() time.Duration
	memory() int64 // in bytes
	releaseGarbage()
}

// Meter divides the usage of a process among its tasks. Its methods may be called from any goroutine.
type Meter struct {
	process process

	mu         sync.Mutex // guards the fields below, and the tasks
	tasks      map[*measuredTask]bool
	background int           // see AddBackground
	divided    time.Duration // CPU time of the process at the last sample
}

type measuredTask struct {
	cpu      time.Duration
	peak     int64
	isShared bool
}

// NewMeter returns a meter for a process that runs only one worker.
func NewMeter() *Meter { return &Meter{process: ownProcess{}, tasks: map[*measuredTask]bool{}} }

// NewSharedMeter returns a meter for a process that also runs other nodes. All its figures are estimates.
func NewSharedMeter() *Meter {
	m := NewMeter()
	m.background = 1
	return m
}

// AddBackground notes work that mostly waits, such as a replica, until remove is called. Its usage counts towards the measured tasks.
func (m *Meter) AddBackground() (remove func()) {
	m.sample(func() { m.background++ })
	return func() { m.sample(func() { m.background-- }) }
}

// Measure calls work, and returns its usage. Tasks that run at the same time get equal parts of the CPU time.
func (m *Meter) Measure(work func()) wire.Usage {
	if m.isIdle() {
		m.process.releaseGarbage() // otherwise the task would inherit the peak of the previous task
	}
	t := &measuredTask{}
	m.sample(func() { m.tasks[t] = true })
	m.sampleDuring(work)
	m.sample(func() { delete(m.tasks, t) })
	return wire.Usage{CPUMS: t.cpu.Milliseconds(), PeakBytes: t.peak, Estimated: t.isShared}
}

func (m *Meter) isIdle() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.tasks)+m.background == 0
}

// sampleDuring calls work, and takes samples until it returns.
func (m *Meter) sampleDuring(work func()) {
	var sampler sync.WaitGroup
	defer sampler.Wait()
	done := make(chan struct{})
	defer close(done)
	sampler.Go(func() {
		for {
			select {
			case <-time.After(sampleEvery):
				m.sample(func() {})
			case <-done:
				return
			}
		}
	})
	work()
}

// sample charges the usage since the last sample to the current tasks, and then calls change under the same lock.
func (m *Meter) sample(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	cpu := m.process.cpuTime()
	memory := m.process.memory()
	for t := range m.tasks {
		t.cpu += (cpu - m.divided) / time.Duration(len(m.tasks))
		t.peak = max(t.peak, memory)
		t.isShared = t.isShared || len(m.tasks)+m.background > 1
	}
	m.divided = cpu
	change()
}
