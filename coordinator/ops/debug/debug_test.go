package debug

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"cohort/coordinator/wire"
)

func textOf(t *testing.T, l *RecentLogs) string {
	t.Helper()
	var b strings.Builder
	if _, err := l.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestRecentLogs_RedactsFreeText(t *testing.T) {
	var recent RecentLogs
	var full strings.Builder
	log := recent.Tee(slog.New(slog.NewTextHandler(&full, nil))).With("coordinator", "c1", "student", "PLANTED")
	log.Warn("request failed", "count", 7, "error", fmt.Errorf("get /v1/students/PLANTED: %w", syscall.ECONNREFUSED),
		"ids", []string{"PLANTED"}, slog.Group("request", "path", "PLANTED"), "model", errors.New("PLANTED"),
		"stack", "http: panic: PLANTED\nmain.f()\n\tcohort/f.go:12 +0x1")
	got := textOf(t, &recent)
	if strings.Contains(got, "PLANTED") || !strings.Contains(full.String(), "PLANTED") {
		t.Errorf("want the planted text in the node's log only; recent logs: %s; node's log: %s", got, &full)
	}
	for _, want := range []string{`"WARN"`, "request failed", `"c1"`, `"count":7`, syscall.ECONNREFUSED.Error(), "cohort/f.go:12"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want it to contain %s", got, want)
		}
	}
}

func TestRecentLogs_KeepsLatestRecordsInOrder(t *testing.T) {
	var recent RecentLogs
	log := recent.Tee(slog.New(slog.DiscardHandler))
	for n := range maxRecords + 5 {
		log.Info("step", "n", n)
	}
	lines := strings.Split(strings.TrimSpace(textOf(t, &recent)), "\n")
	if len(lines) != maxRecords {
		t.Fatalf("got %d records, want %d", len(lines), maxRecords)
	}
	for k, line := range lines {
		if want := fmt.Sprintf(`"n":%d}`, k+5); !strings.HasSuffix(line, want) {
			t.Fatalf("record %d is %s, want the suffix %s", k, line, want)
		}
	}
}

func TestServeProfile_RejectsBadRequests(t *testing.T) {
	for target, want := range map[string]wire.Code{
		"cmdline": wire.CodeNotFound, "profile?seconds=0": wire.CodeInvalid, "profile?seconds=301": wire.CodeInvalid, "heap?debug=x": wire.CodeInvalid,
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/"+target, nil)
		r.SetPathValue("profile", r.URL.Path[1:])
		err := ServeProfile(httptest.NewRecorder(), r)
		if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != want {
			t.Errorf("%s: got %v, want code %v", target, err, want)
		}
	}
}
