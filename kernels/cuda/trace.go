package cuda

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// TraceVariable is the environment variable that names a file for traces. Each device appends its Trace to the file, as
// one line of JSON, when it is closed.
const TraceVariable = "COHORT_GPU_TRACE"

// Trace says where a device's time went, from its first call to its last, by the GPU's own clock. Tracing adds a few
// microseconds to each launch.
type Trace struct {
	Module    string `json:"module"`             // see Options.Module
	Started   int64  `json:"started_unix_ms"`    // when the device began to open
	FirstStep int64  `json:"first_step_unix_ms"` // when the first update of the parameters was launched; 0 if none was
	Steps     int    `json:"steps"`              // number of updates of the parameters

	// Kernels is sorted by descending total time. Copies and fills count as kernels.
	Kernels []KernelTime `json:"kernels"`
	// GapSeconds is the idle time between calls that the host did not wait for.
	GapSeconds float64 `json:"gap_seconds"`
	// HostSeconds is the idle time from each read to the next call.
	HostSeconds float64 `json:"host_seconds"`
}

// KernelTime is the time of all launches of a kernel.
type KernelTime struct {
	Name          string  `json:"name"`
	Launches      int     `json:"launches"`
	Seconds       float64 `json:"seconds"`
	MedianSeconds float64 `json:"median_seconds"`
}

// The names of the calls in a Trace that are not kernels.
const (
	traceWrite = "copy to the device"
	traceRead  = "copy to the host"
	traceFill  = "fill"
)

// isUpdate reports whether a kernel updates the parameters. A step may launch it several times in a row.
func isUpdate(kernel string) bool { return kernel == "adam_entries" || kernel == "rekt_update" }

// span is a call to a device.
type span struct {
	name     string
	queued   time.Time // by the host's clock
	idle     float64   // seconds since the end of the previous call
	duration float64   // seconds
}

// timeline builds a Trace from the calls of a device.
type timeline struct {
	trace     Trace
	durations map[string][]float64
	previous  string // name of the last call
}

func newTimeline(module string, started time.Time) *timeline {
	return &timeline{trace: Trace{Module: module, Started: started.UnixMilli()}, durations: map[string][]float64{}}
}

// add records the next call.
func (t *timeline) add(s span) {
	if t.previous == traceRead {
		t.trace.HostSeconds += s.idle
	} else {
		t.trace.GapSeconds += s.idle
	}
	if isUpdate(s.name) && !isUpdate(t.previous) {
		t.trace.Steps++
		t.trace.FirstStep = cmp.Or(t.trace.FirstStep, s.queued.UnixMilli())
	}
	t.durations[s.name] = append(t.durations[s.name], s.duration)
	t.previous = s.name
}

// summarizeTimes returns the trace of the calls so far.
func (t *timeline) summarizeTimes() Trace {
	trace := t.trace
	for name, durations := range t.durations {
		slices.Sort(durations)
		kernel := KernelTime{Name: name, Launches: len(durations), MedianSeconds: durations[len(durations)/2]}
		for _, seconds := range durations {
			kernel.Seconds += seconds
		}
		trace.Kernels = append(trace.Kernels, kernel)
	}
	slices.SortFunc(trace.Kernels, func(a, b KernelTime) int {
		return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(a.Name, b.Name))
	})
	return trace
}

// appendTo appends the trace to a file with one write, so that several processes can share the file.
func (t Trace) appendTo(path string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600) //nolint:gosec // the user's own path
	if err != nil {
		return fmt.Errorf("%s: %w", TraceVariable, err)
	}
	return errors.Join(json.NewEncoder(f).Encode(t), f.Close())
}
