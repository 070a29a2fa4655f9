package main

import (
	"fmt"
	"strconv"
	"strings"

	"cohort/kernels/cuda"
)

// isTransfer reports whether an entry of a trace is a copy or a fill.
func isTransfer(k cuda.KernelTime) bool {
	return k.Name == "fill" || strings.HasPrefix(k.Name, "copy ")
}

// computingSeconds returns the time of the kernels, without copies and fills.
func computingSeconds(t *cuda.Trace) (seconds float64) {
	for _, k := range t.Kernels {
		if !isTransfer(k) {
			seconds += k.Seconds
		}
	}
	return seconds
}

// tracedSeconds returns the time from a trace's first call to its last.
func tracedSeconds(t *cuda.Trace) float64 {
	seconds := t.GapSeconds + t.HostSeconds
	for _, k := range t.Kernels {
		seconds += k.Seconds
	}
	return seconds
}

func profilesTable(all results) table {
	t := table{
		title: "Where a step's time goes",
		method: "These are separate runs with `COHORT_GPU_TRACE`, which adds a few microseconds to each launch. Each time is the run's total " +
			"divided by its steps, so `train` includes validation and checkpoints. In the gaps, the GPU is idle between calls that the host " +
			"does not wait for. The host's time lasts from a read to the next call.",
		header: []string{"Result", "Steps", "Step", "Kernels", "Copies and fills", "Gaps", "Host"},
	}
	for _, r := range all {
		trace := r.Trace
		if trace == nil {
			continue
		}
		total := tracedSeconds(trace)
		cell := func(seconds float64) string {
			return fmt.Sprintf("%s (%.0f %%)", formatMilliseconds(seconds/float64(trace.Steps)), 100*seconds/total)
		}
		computing := computingSeconds(trace)
		transfers := max(total-computing-trace.GapSeconds-trace.HostSeconds, 0)
		t.add(r.label(), strconv.Itoa(trace.Steps), formatMilliseconds(total/float64(trace.Steps)),
			cell(computing), cell(transfers), cell(trace.GapSeconds), cell(trace.HostSeconds))
	}
	return t
}

func kernelsTable(r result) table {
	t := table{title: "Kernels of " + r.label(), header: []string{"Kernel", "Launches per step", "Median launch", "Per step", "Fraction"}}
	if r.Trace == nil {
		return t
	}
	steps := float64(r.Trace.Steps)
	total := tracedSeconds(r.Trace)
	for _, k := range r.Trace.Kernels {
		t.add(formatCode(k.Name), fmt.Sprintf("%.2f", float64(k.Launches)/steps), formatMicroseconds(k.MedianSeconds),
			formatMicroseconds(k.Seconds/steps), formatPercent(k.Seconds/total))
	}
	t.add("gaps", missing, missing, formatMicroseconds(r.Trace.GapSeconds/steps), formatPercent(r.Trace.GapSeconds/total))
	t.add("host", missing, missing, formatMicroseconds(r.Trace.HostSeconds/steps), formatPercent(r.Trace.HostSeconds/total))
	return t
}
