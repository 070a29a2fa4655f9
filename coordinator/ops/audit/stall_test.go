package audit_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/ops/audit"
)

const stallTime = 5 * time.Second // simulated

// openOnDisk opens a trail whose writes wait for a simulated disk.
func openOnDisk(t *testing.T) (*audit.Log, *simnet.Disk) {
	t.Helper()
	disk := simnet.NewDisk(1)
	l, err := audit.Open(audit.Config{
		Dir: t.TempDir(), Node: "c1", Logger: slog.New(slog.DiscardHandler), Key: func() []byte { return []byte("key") },
		StallTime: stallTime, BeforeWrite: disk.Write,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		disk.Heal()
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l, disk
}

// expectResponse sends an audited request, and checks its status and its simulated duration.
func expectResponse(t *testing.T, l *audit.Log, isWrite bool, wantStatus int, wantWait time.Duration) {
	t.Helper()
	w := httptest.NewRecorder()
	handler := l.Record(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), isWrite)
	start := time.Now()
	handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
	if w.Code != wantStatus {
		t.Errorf("status = %d, want %d", w.Code, wantStatus)
	}
	if got := time.Since(start); got != wantWait {
		t.Errorf("the request took %v, want %v", got, wantWait)
	}
}

func TestRecord_DoesNotHangOnStalledDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, disk := openOnDisk(t)
		disk.Freeze()
		var first sync.WaitGroup
		for range 3 {
			first.Go(func() { expectResponse(t, l, false, http.StatusServiceUnavailable, stallTime) })
		}
		first.Wait()
		if l.Stall() == nil {
			t.Error("Stall() = nil, want an error")
		}
		expectResponse(t, l, false, http.StatusServiceUnavailable, 0)
		expectResponse(t, l, true, http.StatusOK, 0)

		// These calls would deadlock the simulation if they waited for the disk.
		caller := access.With(t.Context(), access.Identity{Name: "ann", Proven: true})
		l.RecordRefusal(httptest.NewRequestWithContext(caller, http.MethodGet, "/", nil))
		l.UnreadableFiles()

		disk.Heal()
		synctest.Wait()
		if err := l.Stall(); err != nil {
			t.Errorf("Stall() = %v after the recovery, want nil", err)
		}
		expectResponse(t, l, false, http.StatusOK, 0)
		if got := l.Head().Seq; got != 2 {
			t.Errorf("the trail has %d lines, want the stalled line and the served request", got)
		}
	})
}

func TestRecord_WaitsForSlowDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, disk := openOnDisk(t)
		const slow = stallTime - time.Second
		disk.Delay(slow, slow)
		expectResponse(t, l, false, http.StatusOK, slow)
		expectResponse(t, l, false, http.StatusOK, slow)
	})
}

func TestFault_LastsUntilARetrySucceeds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, disk := openOnDisk(t)
		disk.Fail(syscall.EIO)
		expectResponse(t, l, false, http.StatusServiceUnavailable, 0)
		l.RetryAfterFailure()
		if err := l.Fault(); !errors.Is(err, syscall.EIO) {
			t.Errorf("Fault() = %v, want the disk's error", err)
		}
		disk.Heal()
		l.RetryAfterFailure()
		l.RetryAfterFailure()
		if err := l.Fault(); err != nil {
			t.Errorf("Fault() = %v after the repair, want nil", err)
		}
		if got := l.Head().Seq; got != 1 {
			t.Errorf("the trail has %d lines, want one from the first retry", got)
		}
	})
}
