package machine

import (
	"math"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"cohort/dataplane/support/host"
)

// Usage is a machine's total resource usage and capacity.
type Usage struct {
	Cores       float64 // average number of busy cores between two readings
	MemoryBytes int64   // memory in use: total minus available
	AllCores    int
	AllMemory   int64 // in bytes

	Disk, DiskFree int64 // in bytes; Meter does not set them, so call DiskOf
}

// DiskOf returns the total and free bytes of the disk that holds dir. Both are 0 if they are unknown.
func DiskOf(dir string) (all, free int64) {
	all, free, _ = host.DiskSpace(dir) // both are 0 after an error
	return all, free
}

// IsDiskFull reports whether the disk that holds a directory is full, as IsFull defines it.
func IsDiskFull(dir string) bool { return IsFull(DiskOf(dir)) }

// IsFull reports whether a disk has too few free bytes for a coordinator's log, which grows by 16 MiB at a time.
func IsFull(all, free int64) bool {
	const minFree = 32 << 20
	return all > 0 && free < minFree
}

// Meter measures how busy the machine is. Its methods may be called from any goroutine.
type Meter struct {
	every time.Duration
	read  func() (procfs.Stat, procfs.Meminfo, error)

	mu    sync.Mutex     // guards the fields below
	at    time.Time      // time of the last reading
	last  procfs.CPUStat // CPU times at the last reading
	use   Usage
	known bool
}

// NewMeter returns a Meter. The argument is how long a reading is cached.
func NewMeter(every time.Duration) *Meter { return &Meter{every: every, read: readProc} }

// Use returns the machine's current usage. It returns false until there are two readings to average over, and on a
// machine without /proc.
func (m *Meter) Use() (Usage, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.at.IsZero() && time.Since(m.at) < m.every {
		return m.use, m.known
	}
	isFirst := m.at.IsZero()
	m.at = time.Now()
	stat, memory, err := m.read()
	if err != nil || memory.MemTotalBytes == nil || memory.MemAvailableBytes == nil {
		m.known = false
		return Usage{}, false
	}
	busy := busySeconds(stat.CPUTotal) - busySeconds(m.last)
	all := allSeconds(stat.CPUTotal) - allSeconds(m.last)
	m.last = stat.CPUTotal
	if isFirst || all <= 0 {
		return m.use, m.known
	}
	cores := len(stat.CPU)
	m.use = Usage{
		Cores:       math.Round(100*float64(cores)*min(max(busy/all, 0), 1)) / 100,
		MemoryBytes: int64(*memory.MemTotalBytes - *memory.MemAvailableBytes),
		AllCores:    cores, AllMemory: int64(*memory.MemTotalBytes),
	}
	m.known = true
	return m.use, true
}

// busySeconds returns the CPU time spent working. Guest time is already included in user time.
func busySeconds(c procfs.CPUStat) float64 {
	return c.User + c.Nice + c.System + c.IRQ + c.SoftIRQ
}

func allSeconds(c procfs.CPUStat) float64 { return busySeconds(c) + c.Idle + c.Iowait + c.Steal }

func readProc() (procfs.Stat, procfs.Meminfo, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return procfs.Stat{}, procfs.Meminfo{}, err
	}
	stat, err := proc.Stat()
	if err != nil {
		return procfs.Stat{}, procfs.Meminfo{}, err
	}
	memory, err := proc.Meminfo()
	return stat, memory, err
}
