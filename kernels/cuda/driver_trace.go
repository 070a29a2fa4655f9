//go:build gpu

package cuda

import (
	"errors"
	"os"
	"time"

	"gorgonia.org/cu"
)

// tracer times the calls of a device with CUDA events. A nil tracer only makes the calls. Its methods need the device's
// context.
type tracer struct {
	path     string
	timeline *timeline
	pending  []timedCall // calls whose events have not been read
	unused   []cu.Event
	lastEnd  *cu.Event // the end of the last call in timeline
}

// timedCall is a call between two events.
type timedCall struct {
	span
	begin, end cu.Event
}

// maxPending limits the number of events. Reading them waits for the device, so it must be rare.
const maxPending = 2048

// newTracer returns nil unless TraceVariable is set.
func newTracer(module string) *tracer {
	path := os.Getenv(TraceVariable)
	if path == "" {
		return nil
	}
	return &tracer{path: path, timeline: newTimeline(module, time.Now())}
}

// time makes a call, and records it under a name.
func (t *tracer) time(name string, call func() error) (err error) {
	if t == nil {
		return call()
	}
	if len(t.pending) == maxPending {
		if err := t.readEvents(); err != nil {
			return err
		}
	}
	timed := timedCall{span: span{name: name, queued: time.Now()}}
	if timed.begin, err = t.recordEvent(); err != nil {
		return err
	}
	if err := call(); err != nil {
		return err
	}
	if timed.end, err = t.recordEvent(); err != nil {
		return err
	}
	t.pending = append(t.pending, timed)
	return nil
}

func (t *tracer) recordEvent() (event cu.Event, err error) {
	if last := len(t.unused) - 1; last >= 0 {
		event = t.unused[last]
		t.unused = t.unused[:last]
	} else if event, err = cu.MakeEvent(cu.DefaultEvent); err != nil {
		return event, err
	}
	return event, event.Record(cu.Stream{})
}

// readEvents waits for the pending calls, and moves them to the timeline.
func (t *tracer) readEvents() error {
	if err := cu.Synchronize(); err != nil {
		return err
	}
	for _, call := range t.pending {
		var idle float64
		duration, err := call.begin.Elapsed(call.end)
		if err == nil && t.lastEnd != nil {
			idle, err = t.lastEnd.Elapsed(call.begin)
			t.unused = append(t.unused, *t.lastEnd)
		}
		if err != nil {
			return err
		}
		call.idle = idle / 1000
		call.duration = duration / 1000
		t.timeline.add(call.span)
		t.unused = append(t.unused, call.begin)
		t.lastEnd = &call.end
	}
	t.pending = t.pending[:0]
	return nil
}

// finish writes the trace.
func (t *tracer) finish() error {
	return errors.Join(t.readEvents(), t.timeline.summarizeTimes().appendTo(t.path))
}
