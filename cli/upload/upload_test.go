package upload

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"cohort/cli/session"
)

// rejectingStore calls a function when an upload begins, and then rejects the upload.
type rejectingStore func() error

var errRejected = errors.New("rejected")

func (rejectingStore) Has(context.Context, string) (bool, error) { return false, nil }

func (s rejectingStore) PutHashed(context.Context, string, int64, io.ReadSeeker) error {
	return errors.Join(errRejected, s())
}

func TestUpload_ReportsAFileThatChanged(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]error{"before": errRejected, "after!": errFileChanged, "before and after": errFileChanged} {
		path := filepath.Join(t.TempDir(), "log.csv")
		if err := os.WriteFile(path, []byte("before"), 0o600); err != nil {
			t.Fatal(err)
		}
		to := rejectingStore(func() error { return os.WriteFile(path, []byte(content), 0o600) })
		if _, err := upload(t.Context(), (&session.Session{Quiet: true}), to, path, false); !errors.Is(err, want) {
			t.Errorf("content %q: error %v, want %v", content, err, want)
		}
	}
}
