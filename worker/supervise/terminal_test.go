//go:build linux

package supervise

import (
	"strings"
	"testing"
)

func TestRun_GivesCommandATerminalThatLosesNoOutput(t *testing.T) {
	const lines = 20_000
	_, stdout, _ := mustRun(t, shell(t.TempDir(), `[ -t 1 ] && echo terminal; yes "a	line" | head -n 20000`))
	if want := "terminal\n" + strings.Repeat("a\tline\n", lines); stdout != want {
		t.Errorf("output has %d bytes and starts with %.20q, want %d bytes that start with %.20q", len(stdout), stdout, len(want), want)
	}
}

func TestRun_GivesTheTerminalASize(t *testing.T) {
	_, stdout, _ := mustRun(t, shell(t.TempDir(), `stty size <&1`))
	if want := "50 160\n"; stdout != want {
		t.Errorf("rows and columns = %q, want %q", stdout, want)
	}
}
