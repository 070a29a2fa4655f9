//go:build linux

package terminaltest

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// OpenTerminal opens a pseudo-terminal of the given width, and returns the end that a command would use. typed is
// the user's input.
func OpenTerminal(t *testing.T, columns uint16, typed string) *os.File {
	t.Helper()
	control, terminal := OpenTerminalPair(t, columns)
	if _, err := control.WriteString(typed); err != nil {
		t.Fatal(err)
	}
	return terminal
}

// OpenTerminalPair opens a pseudo-terminal, and returns the user's end and the command's end.
func OpenTerminalPair(t *testing.T, columns uint16) (control, terminal *os.File) {
	t.Helper()
	control, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { control.Close() }) //nolint:errcheck // the test is over
	fd := int(control.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}); err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() }) //nolint:errcheck // the test is over
	return control, terminal
}
