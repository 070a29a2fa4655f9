//go:build interop

package archive_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"cohort/dataplane/source/servers"
	"cohort/dataplane/storage/archive"
)

// Against real servers, a bucket gives the guarantees that snapshots need. Writes are atomic, and errors contain no
// secrets.
func TestInteropBucket_WritesFilesAtomically(t *testing.T) {
	s := servers.StartS3(t)
	inAzure, _ := servers.StartAzure(t)
	servers.StartGoogle(t)
	for _, location := range []string{s.URL("lake", "backups"), inAzure, "gs://lake/backups"} {
		kind, _, _ := strings.Cut(location, ":")
		t.Run(kind, func(t *testing.T) { keepsWholeFiles(t, location) })
	}
	to, err := archive.OpenStore(t.Context(), s.URL("lake", "backups"))
	if err != nil {
		t.Fatal(err)
	}
	s.Kill(t)
	err = to.Put(t.Context(), "blobs/late", strings.NewReader("late"))
	if err == nil || strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), servers.S3Secret) || !strings.Contains(err.Error(), "s3://lake/backups/blobs/late") {
		t.Errorf("a bucket that is lost: %v", err)
	}
}

func keepsWholeFiles(t *testing.T, location string) {
	t.Helper()
	to, err := archive.OpenStore(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()                                           //nolint:errcheck // Put has already made the files durable
	large := bytes.Repeat([]byte("0123456789abcdef"), 2<<20+1) // large enough for a multipart upload
	if err := to.Put(t.Context(), "blobs/large", bytes.NewReader(large)); err != nil {
		t.Fatal(err)
	}
	broken := errors.New("the reader broke")
	if err := to.Put(t.Context(), "blobs/broken", io.MultiReader(bytes.NewReader(large), iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("a file that breaks off: %v", err)
	}
	r, err := to.Open(t.Context(), "blobs/large")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, large) || r.Close() != nil {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	if _, err := to.Open(t.Context(), "blobs/broken"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file that broke off: %v", err)
	}
	found := 0
	if err := to.List(t.Context(), "blobs/", func(name string, size int64) {
		if found++; name != "blobs/large" || size != int64(len(large)) {
			t.Errorf("%s has %d bytes", name, size)
		}
	}); err != nil || found != 1 {
		t.Errorf("%d files, %v", found, err)
	}
	if err := to.ListFiles(t.Context(), "blobs/", func(f archive.File) {
		if age := time.Since(f.Modified).Abs(); age > time.Hour {
			t.Errorf("%s was modified %s ago", f.Name, age)
		}
	}); err != nil {
		t.Error(err)
	}
	if err := to.Remove(t.Context(), "blobs/large", "blobs/none"); err != nil {
		t.Error(err)
	}
	if _, err := to.Open(t.Context(), "blobs/large"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file that was removed: %v", err)
	}
}
