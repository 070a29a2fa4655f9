package bench

import (
	"fmt"
	"runtime"
	"sync"
	"time"

	"cohort/dataplane/support/host"
	"cohort/kernels/cpu"
)

// Machine describes the machine on which a result was measured.
type Machine struct {
	OS      string `json:"os"`
	Arch    string `json:"arch"`
	CPU     string `json:"cpu"`
	Cores   int    `json:"cores"` // cores available to this process
	Memory  string `json:"memory"`
	Go      string `json:"go"`
	Kernels string `json:"kernels"` // the fastest instruction set that the CPU kernels support here
}

// Describe describes this machine. Fields that the OS does not report are empty.
func Describe() Machine {
	m := Machine{
		OS: runtime.GOOS, Arch: runtime.GOARCH, CPU: host.CPUModel(), Cores: runtime.GOMAXPROCS(0),
		Go: runtime.Version(), Kernels: string(cpu.Best()),
	}
	if bytes := host.TotalMemory(); bytes > 0 {
		m.Memory = fmt.Sprintf("%d kB", bytes>>10)
	}
	return m
}

// header returns the configuration lines of Go's benchmark format.
func (m Machine) header() string {
	return fmt.Sprintf("goos: %s\ngoarch: %s\ncpu: %s\ncores: %d\nmemory: %s\ngo: %s\nkernels: %s\n",
		m.OS, m.Arch, m.CPU, m.Cores, m.Memory, m.Go, m.Kernels)
}

// bandwidth measures memory bandwidth with one copy per thread. It counts both the bytes read and the bytes written.
type bandwidth struct{ from, to [][]byte }

const copied = 64 << 20 // bytes per thread; larger than the CPU caches

func newBandwidth(threads int) *bandwidth {
	b := &bandwidth{}
	for range threads {
		from := make([]byte, copied)
		for k := range from { // write to the buffer, because the OS maps all untouched pages to one shared zero page
			from[k] = byte(k)
		}
		b.from = append(b.from, from)
		b.to = append(b.to, make([]byte, copied))
	}
	return b
}

func (b *bandwidth) measure() float64 {
	start := time.Now()
	var wait sync.WaitGroup
	for k := range b.from {
		wait.Go(func() { copy(b.to[k], b.from[k]) })
	}
	wait.Wait()
	return float64(2*copied*len(b.from)) / time.Since(start).Seconds()
}
