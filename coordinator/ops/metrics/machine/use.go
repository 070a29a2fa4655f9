package machine

import (
	"math"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// Use is what all processes of a machine use, and what it has.
type Use struct {
	Cores       float64 // busy cores, on average between two readings
	MemoryBytes int64   // that programs can't get
	AllCores    int
	AllMemory   int64 // in bytes

	Disk, DiskFree int64 // in bytes; a Meter leaves them 0, see DiskOf
}

// DiskOf returns the size of the disk that a folder is on, and what is free there, in bytes; 0 if that is not known.
func DiskOf(dir string) (all, free int64) {
	var s syscall.Statfs_t
	if dir == "" || syscall.Statfs(dir, &s) != nil {
		return 0, 0
	}
	return int64(s.Blocks) * s.Bsize, int64(s.Bavail) * s.Bsize
}

// IsDiskFull reports whether the disk that holds a directory is full, as IsFull defines it.
func IsDiskFull(dir string) bool { return IsFull(DiskOf(dir)) }

// IsFull reports whether a disk has too few free bytes for a coordinator's log, which grows by 16 MiB at a time.
func IsFull(all, free int64) bool {
	const least = 32 << 20
	return all > 0 && free < least
}

// Meter measures how busy the machine is. Its methods may be called from any goroutine.
type Meter struct {
	every time.Duration
	read  func() (procfs.Stat, procfs.Meminfo, error)

	mu    sync.Mutex     // guards below
	at    time.Time      // of the last reading
	last  procfs.CPUStat // at that time
	use   Use
	known bool
}

// NewMeter returns a meter that reads the machine once in a while: calls that follow one another sooner
// than every get the same answer.
func NewMeter(every time.Duration) *Meter { return &Meter{every: every, read: readProc} }

// Use returns how busy the machine is. It returns false before two readings, which a mean needs, and on a
// machine without /proc.
func (m *Meter) Use() (Use, bool) {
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
		return Use{}, false
	}
	busy, all := busySeconds(stat.CPUTotal)-busySeconds(m.last), allSeconds(stat.CPUTotal)-allSeconds(m.last)
	m.last = stat.CPUTotal
	if isFirst || all <= 0 {
		return m.use, m.known
	}
	cores := len(stat.CPU)
	m.use = Use{
		Cores:       math.Round(100*float64(cores)*min(max(busy/all, 0), 1)) / 100,
		MemoryBytes: int64(*memory.MemTotalBytes - *memory.MemAvailableBytes),
		AllCores:    cores, AllMemory: int64(*memory.MemTotalBytes),
	}
	m.known = true
	return m.use, true
}

// busySeconds returns the time for which cores worked. Time of guests is in that of users already.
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
