package audit

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

func TestCopyFiles_SkipsAFileUntilItCanBeRead(t *testing.T) {
	t.Parallel()
	trail := reopen(t, t.TempDir())
	trail.FileSize = 1 // each line gets its own file
	for range 3 {
		if err := trail.Append(wire.AuditLine{Kind: wire.AuditRequest}); err != nil {
			t.Fatal(err)
		}
	}
	archive := t.TempDir()
	s := &Service{c: ServiceConfig{Core: service.Core{ID: "c1"}, Trail: trail, Rules: Rules{To: archive}}}
	expect := func(wantCopies int, wantUnreadable ...string) {
		t.Helper()
		copies, err := os.ReadDir(filepath.Join(archive, "c1"))
		if got := trail.UnreadableFiles(); err != nil || len(copies) != wantCopies || !slices.Equal(got, wantUnreadable) {
			t.Fatalf("got the copies %v and the unreadable files %q, %v; want %d copies and %q", copies, got, err, wantCopies, wantUnreadable)
		}
	}
	files, err := trail.rotatedFiles(nil)
	if err != nil {
		t.Fatal(err)
	}
	path := files[0].path
	files[0].path = t.TempDir() // a directory can be opened, but not read
	if err := s.copyFiles(t.Context(), files); err != nil {
		t.Fatal(err)
	}
	files[0].path = path
	trail.reportUnreadable(files)
	expect(1, fileName(1))

	s.rotated = files
	if err := s.retire(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect(2)
}
