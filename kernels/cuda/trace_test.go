package cuda

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTimeline_SeparatesKernelsGapsAndHost(t *testing.T) {
	line := newTimeline("dkt", time.UnixMilli(1000))
	for k, s := range []span{
		{name: "forward", duration: 8},
		{name: traceRead, idle: 1, duration: 1},
		{name: "adam_entries", idle: 16, duration: 1},
		{name: "adam_entries", idle: 2, duration: 2},
		{name: "forward", idle: 4, duration: 8},
		{name: traceRead, duration: 1},
		{name: "adam_entries", idle: 32, duration: 6},
	} {
		s.queued = time.UnixMilli(2000 + int64(k))
		line.add(s)
	}
	want := Trace{
		Module: "dkt", Started: 1000, FirstStep: 2002, Steps: 2, GapSeconds: 7, HostSeconds: 48,
		Kernels: []KernelTime{
			{Name: "forward", Launches: 2, Seconds: 16, MedianSeconds: 8},
			{Name: "adam_entries", Launches: 3, Seconds: 9, MedianSeconds: 2},
			{Name: traceRead, Launches: 2, Seconds: 2, MedianSeconds: 1},
		},
	}
	if diff := cmp.Diff(want, line.summarizeTimes()); diff != "" {
		t.Errorf("trace (-want +got):\n%s", diff)
	}
}

func TestTrace_AppendsOneLineForEachDevice(t *testing.T) {
	path := filepath.Join(t.TempDir(), "trace")
	want := []Trace{{Module: "dkt", Steps: 1}, {Module: "rekt", Steps: 2}}
	for _, trace := range want {
		if err := trace.appendTo(path); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got []Trace
	for line := range strings.Lines(string(text)) {
		var trace Trace
		if err := json.Unmarshal([]byte(line), &trace); err != nil {
			t.Fatal(err)
		}
		got = append(got, trace)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("traces (-want +got):\n%s", diff)
	}
}
