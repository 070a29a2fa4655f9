package cli

import (
	"bufio"
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"
)

// openTerminal opens a pseudo-terminal of the given width, and returns the end that a command would use. typed is
// the user's input.
func openTerminal(t *testing.T, columns uint16, typed string) *os.File {
	t.Helper()
	control, terminal := openTerminalPair(t, columns)
	if _, err := control.WriteString(typed); err != nil {
		t.Fatal(err)
	}
	return terminal
}

// openTerminalPair opens a pseudo-terminal, and returns the user's end and the command's end.
func openTerminalPair(t *testing.T, columns uint16) (control, terminal *os.File) {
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

func TestDemo_KeepsServingByDefaultOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	terminal := openTerminal(t, 80, "")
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

func TestJobRun_AsksOnATerminalBeforeDiscardingAnswers(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "job.yaml")
	if err := os.WriteFile(file, []byte("name: a\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		flags, typed           string
		isRedirected, proceeds bool
	}{
		"Declined":   {flags: "--set fresh=true", typed: "\n"},
		"Confirmed":  {flags: "--set fresh=true", typed: "y\n", proceeds: true},
		"Flag":       {flags: "--set fresh=true --yes", typed: "n\n", proceeds: true},
		"NotFresh":   {typed: "n\n", proceeds: true},
		"Redirected": {flags: "--set fresh=true", typed: "n\n", isRedirected: true, proceeds: true},
	} {
		t.Run(name, func(t *testing.T) {
			var contacted atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				contacted.Store(true)
				w.WriteHeader(http.StatusBadRequest)
			}))
			defer server.Close()
			terminal := openTerminal(t, 80, c.typed)
			var stderr io.Writer = terminal
			if c.isRedirected {
				stderr = io.Discard
			}
			args := append([]string{"cohort", "job", "run", file, "--addr", server.URL}, strings.Fields(c.flags)...)
			Main(t.Context(), args, terminal, io.Discard, stderr, nil)
			if got := contacted.Load(); got != c.proceeds {
				t.Errorf("the command contacted the cluster: got %t, want %t", got, c.proceeds)
			}
		})
	}
}

func TestStudentForget_PromptsOnlyForNewStudentsAndStopsOnCtrlC(t *testing.T) {
	t.Parallel()
	for found, want := range map[string]int{`"forgotten": true`: 0, `"attempts": 1`: exitInterrupted} {
		t.Run(found, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				_, _ = fmt.Fprintf(w, `{"students": [{"student": "ada", %s}]}`, found) // the client reports a failure
			}))
			defer server.Close()
			ctx, interrupt := context.WithCancel(t.Context())
			control, terminal := openTerminalPair(t, 80)
			go func() {
				_, _ = bufio.NewReader(control).ReadString('?') // without a prompt, this ends when the terminal is closed
				interrupt()
			}()
			args := []string{"cohort", "student", "forget", "ada", "--addr", server.URL}
			if got := Main(ctx, args, terminal, io.Discard, terminal, nil); got != want {
				t.Errorf("exit code = %d, want %d", got, want)
			}
		})
	}
}
