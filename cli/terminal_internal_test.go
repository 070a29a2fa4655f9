package cli

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"
)

// openTerminal opens a pseudo-terminal of the given width, and returns the end that a command would use.
func openTerminal(t *testing.T, columns uint16) *os.File {
	t.Helper()
	control, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { control.Close() }) //nolint:errcheck // nothing was written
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
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() }) //nolint:errcheck // nothing was written
	return terminal
}

func TestDemo_KeepsServingByDefaultOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	terminal := openTerminal(t, 80)
	for _, c := range []struct {
		name       string
		onTerminal bool
		flag       string
		env        map[string]string
		quiet      bool
		format     string
		want       bool
	}{
		{name: "terminal", onTerminal: true, want: true},
		{name: "no_terminal"},
		{name: "no_terminal_stay", flag: "stay", want: true},
		{name: "once", onTerminal: true, flag: "once"},
		{name: "ci", onTerminal: true, env: map[string]string{"CI": "true"}},
		{name: "dumb", onTerminal: true, env: map[string]string{"TERM": "dumb"}},
		{name: "quiet", onTerminal: true, quiet: true},
		{name: "json", onTerminal: true, format: "json"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := &program{in: &bytes.Buffer{}, out: &sink{w: &bytes.Buffer{}}, err: &sink{w: &bytes.Buffer{}}, env: c.env, quiet: c.quiet, format: c.format}
			if c.onTerminal {
				p.in, p.out, p.err = terminal, &sink{w: terminal}, &sink{w: terminal}
			}
			set := flag.NewFlagSet("demo", flag.ContinueOnError)
			set.Bool("stay", c.flag == "stay", "")
			set.Bool("once", c.flag == "once", "")
			if got := p.keepsRunning(cli.NewContext(nil, set, nil)); got != c.want {
				t.Errorf("stays: %t", got)
			}
		})
	}
}
