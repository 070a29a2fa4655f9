package host

import (
	"os"
	"path/filepath"
	"testing"
)

func FuzzProcSize(f *testing.F) {
	for text := range procSizes() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := memTotalOf(t, text); got < 0 || got%1024 != 0 {
			t.Errorf("%q: got %d, want a non-negative multiple of 1024", text, got)
		}
	})
}

func TestProcSize_ReturnsBytesOrZero(t *testing.T) {
	t.Parallel()
	for text, want := range procSizes() {
		if got := memTotalOf(t, text); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}

func TestPeakMemory_IsKnownOnlyForExistingProcess(t *testing.T) {
	t.Parallel()
	if got := PeakMemory(os.Getpid()); got < 1<<20 || got > TotalMemory() {
		t.Errorf("this process: got %d bytes, want between 1 MiB and the machine's memory", got)
	}
	if got := PeakMemory(-1); got != 0 {
		t.Errorf("no process: got %d bytes, want 0", got)
	}
}

// procSizes maps contents of /proc/meminfo to their total memory.
func procSizes() map[string]int64 {
	return map[string]int64{
		"MemFree: 1 kB\nMemTotal:\t  2048 kB\n": 2 << 20,
		"MemTotalHuge: 1 kB\n":                  0,
		"MemTotal: x kB\n":                      0,
		"MemTotal: -1 kB\n":                     0,
		"MemTotal: 9007199254740992 kB\n":       0,
		"":                                      0,
	}
}

func memTotalOf(t *testing.T, text string) int64 {
	t.Helper()
	file := filepath.Join(t.TempDir(), "meminfo")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return procSize(file, "MemTotal")
}

func TestCPUTimeOf_AgreesWithTheProcessItself(t *testing.T) {
	t.Parallel()
	before := CPUTime()
	got := CPUTimeOf(os.Getpid())
	after := CPUTime()
	if before <= 0 || got < before || got > after {
		t.Errorf("got %v, want a positive time between %v and %v", got, before, after)
	}
}

func TestCPUTimeOf_IsZeroForMissingProcess(t *testing.T) {
	t.Parallel()
	const beyondMaxPID = 1 << 23
	if got := CPUTimeOf(beyondMaxPID); got != 0 {
		t.Errorf("got %v, want 0", got)
	}
}
