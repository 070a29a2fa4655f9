package sizing

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestJudgeContention_SeparatesOtherWorkFromWaitingAndDoubt(t *testing.T) {
	// on returns a worker that offers 4 of its machine's 8 cores. Its ID is the host and a number.
	on := func(id string, own, busy float64) workerLoad {
		return workerLoad{id: id, host: id[:1], cores: 4, own: own, busy: busy, allCores: 8, allMemory: 1 << 30}
	}
	silent := func(id string, own float64) workerLoad { return workerLoad{id: id, host: id[:1], cores: 4, own: own} }
	larger := on("b1", 4, 8)
	larger.allMemory *= 2
	minute := Run{MS: 60_000}
	onGPU := Run{MS: 60_000, Size: Size{GPU: true}}
	partial := Run{MS: 60_000, StageUsage: wire.StageUsage{Partial: true}}

	for name, c := range map[string]struct {
		run                      Run
		loads                    []workerLoad
		wantDisturbed, wantDoubt string // parts of the texts; empty if there must be no text
	}{
		"computes alone":              {run: minute, loads: []workerLoad{on("a1", 4, 4.1)}},
		"waits or has a quota":        {run: minute, loads: []workerLoad{on("a1", 0.2, 0.3)}},
		"other work on spare cores":   {run: minute, loads: []workerLoad{on("a1", 4, 8)}},
		"just below a quarter":        {run: minute, loads: []workerLoad{on("a1", 3.1, 8)}},
		"a quarter":                   {run: minute, loads: []workerLoad{on("a1", 3, 8)}, wantDisturbed: "25 % of the cores of a1"},
		"shared machine":              {run: minute, loads: []workerLoad{on("a1", 3.5, 8), on("a2", 3.5, 8)}},
		"more workers than cores":     {run: minute, loads: []workerLoad{on("a1", 2.5, 8), on("a2", 2.5, 8), on("a3", 2.5, 8)}},
		"busy shared machine":         {run: minute, loads: []workerLoad{on("a1", 2, 8), on("a2", 2, 8)}, wantDisturbed: "of a1, a2"},
		"one busy machine":            {run: minute, loads: []workerLoad{on("a1", 3, 8), on("b1", 4, 4)}, wantDisturbed: "of a1"},
		"machines of different sizes": {run: minute, loads: []workerLoad{on("a1", 3, 8), larger}, wantDisturbed: "of a1"},
		"quiet machines":              {run: minute, loads: []workerLoad{on("a1", 4, 4), on("b1", 4, 4)}},
		"containers or busy machines": {run: minute, loads: []workerLoad{on("a1", 3, 8), on("b1", 4, 7.5)}, wantDoubt: "share"},
		"busy, shared or not":         {run: minute, loads: []workerLoad{on("a1", 1, 8), on("b1", 1, 8)}, wantDisturbed: "of a1, b1"},
		"busy only if shared":         {run: minute, loads: []workerLoad{on("a1", 2, 6.5), on("b1", 2, 6.5)}, wantDoubt: "share"},
		"no reading":                  {run: minute, loads: []workerLoad{on("a1", 4, 4), silent("b1", 4)}, wantDoubt: "b1"},
		"neighbour without reading":   {run: minute, loads: []workerLoad{silent("b1", 4), on("a1", 3, 8)}, wantDoubt: "share"},
		"busy beside no reading":      {run: minute, loads: []workerLoad{on("a1", 1, 8), silent("b1", 1)}, wantDisturbed: "of a1"},
		"no CPU time":                 {run: partial, loads: []workerLoad{on("a1", 0, 8)}, wantDoubt: "missing"},
		"no CPU time, idle machine":   {run: partial, loads: []workerLoad{on("a1", 0, 2)}},
		"GPU":                         {run: onGPU, loads: []workerLoad{on("a1", 0.1, 8)}, wantDoubt: "GPU"},
		"GPU, idle machine":           {run: onGPU, loads: []workerLoad{on("a1", 0.1, 2)}},
		"short run":                   {run: Run{MS: 9_999}, loads: []workerLoad{on("a1", 1, 8)}, wantDoubt: "10 seconds"},
	} {
		t.Run(name, func(t *testing.T) {
			got := judgeContention(c.run, c.loads)
			expectPart(t, "disturbance", got.disturbance, c.wantDisturbed)
			expectPart(t, "unchecked", got.unchecked, c.wantDoubt)
		})
	}
}

// expectPart checks that a text contains want, or that both are empty.
func expectPart(t *testing.T, name, got, want string) {
	t.Helper()
	if want == "" && got != "" {
		t.Errorf("%s = %q, want none", name, got)
	}
	if !strings.Contains(got, want) {
		t.Errorf("%s = %q, want it to contain %q", name, got, want)
	}
}
