package usage

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
)

type fakeProcess struct{ cpuMS, bytes atomic.Int64 }

func (p *fakeProcess) cpuTime() time.Duration {
	return time.Duration(p.cpuMS.Load()) * time.Millisecond
}
func (p *fakeProcess) memory() int64   { return p.bytes.Load() }
func (p *fakeProcess) releaseGarbage() { p.bytes.Store(0) }

func newFakeMeter() (*Meter, *fakeProcess) {
	p := &fakeProcess{}
	m := NewMeter()
	m.process = p
	return m, p
}

func expectUsage(t *testing.T, got, want wire.Usage) {
	t.Helper()
	if got != want {
		t.Errorf("usage = %+v, want %+v", got, want)
	}
}

func TestMeasure_FindsOwnPeakAndIgnoresEarlierWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, p := newFakeMeter()
		p.cpuMS.Store(5000)
		p.bytes.Store(900)
		got := m.Measure(func() {
			p.cpuMS.Add(40)
			p.bytes.Add(300)
			<-time.After(2 * sampleEvery)
			p.bytes.Add(-200)
		})
		expectUsage(t, got, wire.Usage{CPUMS: 40, PeakBytes: 300})
	})
}

func TestMeasure_DividesCommonTimeAmongTasks(t *testing.T) {
	m, p := newFakeMeter()
	outer := m.Measure(func() {
		p.cpuMS.Add(100)
		inner := m.Measure(func() { p.cpuMS.Add(60) })
		expectUsage(t, inner, wire.Usage{CPUMS: 30, Estimated: true})
	})
	expectUsage(t, outer, wire.Usage{CPUMS: 130, Estimated: true})
}

func TestMeasure_EstimatesOnlyBesideBackgroundWork(t *testing.T) {
	m, p := newFakeMeter()
	work := func() { p.cpuMS.Add(10) }
	remove := m.AddBackground()
	expectUsage(t, m.Measure(work), wire.Usage{CPUMS: 10, Estimated: true})
	remove()
	expectUsage(t, m.Measure(work), wire.Usage{CPUMS: 10})
}

func TestMeasure_ReadsMemoryOfRealProcess(t *testing.T) {
	const size = 2 * negligibleBytes
	m := NewMeter()
	var held []byte
	large := m.Measure(func() { held = make([]byte, size) })
	runtime.KeepAlive(held)
	held = nil
	small := m.Measure(func() {})
	if large.PeakBytes < size {
		t.Errorf("peak of the large task = %d, want at least %d", large.PeakBytes, size)
	}
	if small.PeakBytes >= size {
		t.Errorf("peak of the next task = %d, want less than %d", small.PeakBytes, size)
	}
}
