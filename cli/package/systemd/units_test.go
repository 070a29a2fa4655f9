package systemd_test

import (
	"os"
	"strings"
	"testing"
)

// Commands inherit the worker's restrictions, and PyTorch generates machine code at run time.
func TestUnits_OnlyCoordinatorForbidsGeneratedCode(t *testing.T) {
	for unit, want := range map[string]bool{"cohort-coordinator.service": true, "cohort-worker.service": false} {
		text, err := os.ReadFile("../" + unit)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(string(text), "\nMemoryDenyWriteExecute="); got != want {
			t.Errorf("%s sets MemoryDenyWriteExecute: %t, want %t", unit, got, want)
		}
	}
}
