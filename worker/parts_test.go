package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/train"
)

var _ Coordinator = (*client.Client)(nil)

func newRetryingBlobs(m *memoryBlobs) *retryingBlobs {
	return &retryingBlobs{blobs: m, log: slog.New(slog.DiscardHandler)}
}

func TestRetryingBlobs_RetriesTransientErrors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &memoryBlobs{fail: []error{errDown, &wire.Error{Code: wire.CodeNoLeader}}}
		p := newRetryingBlobs(m)
		long := strings.Repeat("a blob", 1000)
		r := strings.NewReader("skip " + long)
		if _, err := r.Seek(5, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		begin := time.Now()
		ctx, waited := train.CountWaits(t.Context())
		hash, size, err := p.Put(ctx, r)
		if err != nil || size != 6000 {
			t.Fatalf("put: %d bytes, %v", size, err)
		}
		if took := time.Since(begin); took == 0 || time.Duration(waited.Load()) != took {
			t.Errorf("put waited for %v, and counted %v", took, time.Duration(waited.Load()))
		}
		m.fail = []error{errDown}
		if again, _, err := p.Put(t.Context(), io.MultiReader(strings.NewReader(long))); err != nil || again != hash {
			t.Errorf("put of a stream: %s, %v", again, err)
		}
		m.fail = []error{errDown}
		if ok, err := p.Has(t.Context(), hash); !ok || err != nil {
			t.Errorf("has: %v, %v", ok, err)
		}
		m.torn, m.fail = 3, []error{errDown, errDown}
		rc, err := p.Get(t.Context(), hash)
		if err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(rc)
		if err := errors.Join(err, rc.Close()); err != nil || string(b) != long {
			t.Errorf("read %d bytes over broken connections: %v", len(b), err)
		}
	})
}

func TestRetryingBlobs_ReturnsPermanentErrorsImmediately(t *testing.T) {
	t.Parallel()
	for _, want := range []error{
		&fs.PathError{Op: "write", Path: "/full", Err: errors.New("no space left")},
		&wire.Error{Code: wire.CodeDenied, Message: "denied"}, lake.ErrNotFound, lake.ErrCorrupt,
	} {
		p := newRetryingBlobs(&memoryBlobs{fail: []error{fmt.Errorf("wrapped: %w", want)}})
		if _, err := p.Get(t.Context(), "x"); !errors.Is(err, want) {
			t.Errorf("%v became %v", want, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	p := newRetryingBlobs(&memoryBlobs{fail: []error{errDown, errDown, errDown, errDown}})
	if _, _, err := p.Put(ctx, bytes.NewReader(nil)); !errors.Is(err, errDown) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("put: %v", err)
	}
}

func TestRetryingBlobs_DetectsCorruptBlob(t *testing.T) {
	t.Parallel()
	m := &memoryBlobs{blobs: map[string][]byte{"feed": []byte("not what hashes to feed")}}
	rc, err := newRetryingBlobs(m).Get(t.Context(), "feed")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(rc); !errors.Is(err, lake.ErrCorrupt) {
		t.Errorf("read: %v", err)
	}
}

func TestRetryingBlobs_VerifiesHashAcrossReconnects(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		hash := lake.Hash([]byte("the blob"))
		m := &memoryBlobs{blobs: map[string][]byte{hash: []byte("THE blob")}, torn: 1}
		rc, err := newRetryingBlobs(m).Get(t.Context(), hash)
		if err != nil {
			t.Fatal(err)
		}
		m.blobs[hash] = []byte("the blob")
		if got, err := io.ReadAll(rc); !errors.Is(err, lake.ErrCorrupt) {
			t.Errorf("read %q: %v", got, err)
		}
		if got, err := io.ReadAll(rc); !errors.Is(err, lake.ErrCorrupt) {
			t.Errorf("after the error, read %q: %v", got, err)
		}
	})
}

func TestRetryingBlobs_GivesUpAfterRepeatedInternalErrors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		full := &wire.Error{Code: wire.CodeInternal, Message: "no space left on device"}
		m := &memoryBlobs{fail: []error{full, full, full, full, full, full}}
		if _, _, err := newRetryingBlobs(m).Put(t.Context(), strings.NewReader("x")); !errors.Is(err, full) || len(m.fail) != 1 {
			t.Errorf("put: %v with %d tries left", err, len(m.fail))
		}
		m.fail = []error{full, full, full, full}
		if _, _, err := newRetryingBlobs(m).Put(t.Context(), strings.NewReader("x")); err != nil {
			t.Errorf("put after a short trouble: %v", err)
		}
	})
}

func TestReports_LimitBufferAndKeepNewestLines(t *testing.T) {
	t.Parallel()
	c := newCluster()
	r := newReports(c)
	of := wire.TokenOf{Task: "job/a/0", Token: 7}
	c.down = true
	for k := range maxLines + 10 {
		r.addLine(of, fmt.Sprint("line ", k))
	}
	r.flush(t.Context(), of) // fails, so the lines stay queued
	r.setProgress(of, wire.Progress{Message: "later", Done: 3, Lines: []string{"last"}})
	c.down = false
	r.flush(t.Context(), of)
	if c.last.Task != of.Task || c.last.Token != of.Token || c.last.Message != "later" || c.last.Done != 3 {
		t.Errorf("report %+v", c.last)
	}
	if n := len(c.lines); n != maxLines+1 || c.lines[0] != "(11 lines left out)" || c.lines[n-1] != "last" || c.lines[1] != "line 11" {
		t.Errorf("%d lines from %q, %q to %q", n, c.lines[0], c.lines[1], c.lines[n-1])
	}
	r.flush(t.Context(), of) // there is nothing new to send
	if len(c.lines) != maxLines+1 {
		t.Error("lines were sent twice")
	}
	r.forget(of)
	r.flush(t.Context(), of)
	if len(r.byTask) != 0 {
		t.Error("a forgotten task is still there")
	}
}

func TestReports_WriteTaskLogsToNodeAndJob(t *testing.T) {
	t.Parallel()
	var node bytes.Buffer
	c := newCluster()
	r := newReports(c)
	of := wire.TokenOf{Task: "t", Token: 1}
	log := slog.New(r.handler(of, slog.NewTextHandler(&node, nil)))
	log.With("a", 1).WithGroup("g").Warn("take care", "what", "two words")
	log.Debug("not this")
	r.flush(t.Context(), of)
	if len(c.lines) != 1 || !strings.Contains(c.lines[0], `WARN take care a=1 what="two words"`) {
		t.Errorf("lines %q", c.lines)
	}
	if s := node.String(); !strings.Contains(s, "take care") || strings.Contains(s, "not this") {
		t.Errorf("node log %q", s)
	}
}
