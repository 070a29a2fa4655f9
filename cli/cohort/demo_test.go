package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cohort/dkt/simulate"
)

// asProgram is the environment variable that makes the test binary run as cohort.
const asProgram = "COHORT_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	// Also run main if the first argument is a subcommand, because "cohort bench job" starts this binary with a clean
	// environment.
	if os.Getenv(asProgram) != "" || len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		main()
	}
	os.Exit(m.Run())
}

// openTerminal opens a pseudo-terminal. window is the master side, and program is the side for the child process.
func openTerminal() (window, program *os.File, err error) {
	if window, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		return nil, nil, err
	}
	number, err := unix.IoctlGetInt(int(window.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(window.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(int(window.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 160})
	}
	if err == nil {
		program, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	return window, program, err
}

// awaitLine reads up to the first line that contains text.
func awaitLine(t *testing.T, r io.Reader, text string) {
	t.Helper()
	var seen []string
	for lines := bufio.NewScanner(r); lines.Scan(); seen = append(seen, lines.Text()) {
		if strings.Contains(lines.Text(), text) {
			return
		}
	}
	t.Errorf("no line has %q:\n%s", text, strings.Join(seen, "\n"))
}

func TestDemo_RemovesItsFilesOnHangupOrBrokenPipe(t *testing.T) {
	t.Parallel()
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP) // under nohup, the demo would otherwise inherit an ignored SIGHUP
	t.Cleanup(func() { signal.Stop(hangup) })
	var log bytes.Buffer
	events := filepath.Join(t.TempDir(), "events.csv")
	_, err := simulate.WriteCSV(&log, simulate.Config{Students: 150, Skills: 4, Answers: 20, Seed: 3})
	if err := errors.Join(err, os.WriteFile(events, log.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name     string
		terminal bool
		epochs   string
		after    string
		code     int
	}{
		{"terminal_at_the_start", true, "1", "starting a coordinator", 129},
		{"terminal_while_it_trains", true, "500", "epoch ", 129},
		{"terminal_while_it_serves", true, "1", "Press Ctrl-C to stop", 129},
		{"pipe_while_it_trains", false, "500", "epoch ", 141},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			open := os.Pipe
			if c.terminal {
				open = openTerminal
			}
			reader, writer, err := open()
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			temporary := t.TempDir()
			demo := exec.CommandContext(ctx, os.Args[0], "demo", "--events", events, "--epochs", c.epochs, "--set", "gates.improvement=0")
			demo.Env = []string{asProgram + "=1", "TMPDIR=" + temporary}
			demo.Stdin, demo.Stdout, demo.Stderr = writer, writer, writer
			demo.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: c.terminal, Ctty: 1}
			if err := demo.Start(); err != nil {
				t.Fatal(err)
			}
			_ = writer.Close()
			awaitLine(t, reader, c.after)
			if made, err := os.ReadDir(temporary); len(made) == 0 {
				t.Errorf("the demo has no folder: %v", err)
			}
			_ = reader.Close()
			if err := demo.Wait(); demo.ProcessState.ExitCode() != c.code {
				t.Errorf("%v, want exit code %d", err, c.code)
			}
			if left, err := os.ReadDir(temporary); len(left) > 0 || err != nil {
				t.Errorf("left behind: %v, %v", left, err)
			}
		})
	}
}
