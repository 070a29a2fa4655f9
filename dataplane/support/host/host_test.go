package host

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"
)

func TestTotalMemory_IsPlausible(t *testing.T) {
	t.Parallel()
	if got := TotalMemory(); got < 1<<28 || got > 1<<47 {
		t.Errorf("got %d bytes, want between 256 MiB and 128 TiB", got)
	}
}

func TestBootID_IsKnownAndConstant(t *testing.T) {
	t.Parallel()
	first, second := BootID(), BootID()
	if first == "" || first != second {
		t.Errorf("got %q and then %q, want the same ID twice", first, second)
	}
}

func TestDiskSpace_ReportsBytes(t *testing.T) {
	t.Parallel()
	total, free, err := DiskSpace(t.TempDir())
	if err != nil || free < 1<<20 || free > total {
		t.Errorf("got %d of %d bytes free and %v, want between 1 MiB and the total", free, total, err)
	}
}

func TestDiskSpace_FailsForMissingDirectory(t *testing.T) {
	t.Parallel()
	if _, _, err := DiskSpace(filepath.Join(t.TempDir(), "missing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want %v", err, fs.ErrNotExist)
	}
}
