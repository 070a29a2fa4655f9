package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"cohort/cli/exitcode"
	"cohort/cli/terminaltest"
)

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
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/v1/schedules/a" {
					http.Error(w, `{"code": "not_found", "error": "no schedule"}`, http.StatusNotFound)
					return
				}
				contacted.Store(true)
				w.WriteHeader(http.StatusBadRequest)
			}))
			defer server.Close()
			terminal := terminaltest.OpenTerminal(t, 80, c.typed)
			var stderr io.Writer = terminal
			if c.isRedirected {
				stderr = io.Discard
			}
			args := append([]string{"cohort", "job", "run", file, "--addr", server.URL}, strings.Fields(c.flags)...)
			Main(t.Context(), args, terminal, io.Discard, stderr, nil)
			if got := contacted.Load(); got != c.proceeds {
				t.Errorf("the command has started to submit the job: got %t, want %t", got, c.proceeds)
			}
		})
	}
}

func TestStudentForget_PromptsOnlyForNewStudentsAndStopsOnCtrlC(t *testing.T) {
	t.Parallel()
	for found, want := range map[string]int{`"forgotten": true`: 0, `"attempts": 1`: exitcode.Interrupted} {
		t.Run(found, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				_, _ = fmt.Fprintf(w, `{"students": [{"student": "ada", %s}]}`, found) // the client reports a failure
			}))
			defer server.Close()
			ctx, interrupt := context.WithCancel(t.Context())
			control, terminal := terminaltest.OpenTerminalPair(t, 80)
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
