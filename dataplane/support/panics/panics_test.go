package panics_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/panics"
)

func TestRestart_BacksOffUntilTheWorkReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reported []*panics.Error
		ctx := panics.WithReporter(t.Context(), func(e *panics.Error) { reported = append(reported, e) })
		start := time.Now()
		var starts []float64
		panics.Restart(ctx, func(context.Context) {
			if starts = append(starts, time.Since(start).Seconds()); len(starts) < 9 {
				panic("bug")
			}
		})
		if d := cmp.Diff([]float64{0, 1, 3, 7, 15, 31, 63, 123, 183}, starts); d != "" {
			t.Errorf("start times in seconds (-want +got):\n%s", d)
		}
		if len(reported) != 8 || reported[0].Value != "bug" || !bytes.Contains(reported[0].Stack, []byte("panics_test.go")) {
			t.Errorf("got reports %+v, want 8 with the value and the stack", reported)
		}
	})
}

func TestRestart_StopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	calls := 0
	panics.Restart(panics.WithReporter(ctx, func(*panics.Error) { cancel() }), func(context.Context) {
		calls++
		panic("bug")
	})
	if calls != 1 {
		t.Errorf("got %d calls, want 1", calls)
	}
}

func TestCatch_RecoversOnlyWithAReporter(t *testing.T) {
	broken := func() error { panic("student-42") }
	err := panics.Catch(panics.WithReporter(t.Context(), func(*panics.Error) {}), broken)
	if _, ok := errors.AsType[*panics.Error](err); !ok || strings.Contains(err.Error(), "student-42") {
		t.Errorf("got %v, want a panics.Error whose message does not contain the value", err)
	}
	defer func() {
		if got := recover(); got != "student-42" {
			t.Errorf("without a reporter: recovered %v, want the panic to propagate", got)
		}
	}()
	_ = panics.Catch(t.Context(), broken)
}

type lineWriter chan string

func (w lineWriter) Write(p []byte) (int, error) {
	w <- string(p)
	return len(p), nil
}

func TestServerLog_LogsOnlyPanicsAsErrors(t *testing.T) {
	lines := make(lineWriter, 2)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("bug") }))
	server.Config.ErrorLog = panics.ServerLog(slog.New(slog.NewTextHandler(lines, nil)))
	server.Start()
	defer server.Close()
	server.Config.ErrorLog.Print("http: TLS handshake error")
	if _, err := http.Get(server.URL); err == nil {
		t.Fatal("the request succeeded, want an aborted connection")
	}
	if got := <-lines; !strings.Contains(got, "level=ERROR") || !strings.Contains(got, "panics_test.go") {
		t.Errorf("got %q, want an error with the handler's stack", got)
	}
}
