package backup_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

func TestCheck_GivesNoVerdictWhenInterrupted(t *testing.T) {
	t.Parallel()
	where := t.TempDir()
	saved, err := backup.SaveTo(t.Context(), filled(t), where, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	from, err := backup.Open(t.Context(), where, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close() //nolint:errcheck // read only
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err = backup.Check(ctx, from, saved.Manifest, func(int, int64) { cancel() })
	if !errors.Is(err, context.Canceled) || errors.Is(err, backup.ErrCorrupt) {
		t.Errorf("got the error %v, want %v", err, context.Canceled)
	}
}

// corruptFiles changes every non-empty file of a backup location except the manifests, and returns their number.
func corruptFiles(t *testing.T, where string, corrupt func([]byte) []byte) (count int) {
	t.Helper()
	err := filepath.WalkDir(where, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.Contains(path, "snapshots") {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil || len(content) == 0 {
			return err
		}
		count++
		return os.WriteFile(path, corrupt(content), 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	return count
}

func flipBit(content []byte) []byte {
	content[len(content)/2] ^= 1
	return content
}

func TestSave_ReplacesCorruptFiles(t *testing.T) {
	t.Parallel()
	truncate := func(content []byte) []byte { return content[:len(content)-1] }
	for name, keys := range map[string]atrest.Keys{"plain": nil, "encrypted": newKeys(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := filled(t)
			where := t.TempDir()
			save := func() (added int) {
				saved, err := backup.SaveTo(t.Context(), c, where, keys, nil)
				if err != nil {
					t.Fatal(err)
				}
				return saved.Files
			}
			save()
			for _, corrupt := range []func([]byte) []byte{flipBit, truncate} {
				want := corruptFiles(t, where, corrupt)
				if got := save(); got != want {
					t.Errorf("stored %d files, want the %d corrupt files", got, want)
				}
				same(t, c, restored(t, where, keys))
			}
			if got := save(); got != 0 {
				t.Errorf("stored %d files of an intact backup again, want 0", got)
			}
		})
	}
}

func TestSaveForgotten_ReplacesCorruptList(t *testing.T) {
	t.Parallel()
	where := t.TempDir()
	students := []*wire.ForgottenStudent{{ID: "masked"}}
	if err := backup.SaveForgotten(t.Context(), where, nil, students); err != nil {
		t.Fatal(err)
	}
	corruptFiles(t, where, flipBit)
	if err := backup.SaveForgotten(t.Context(), where, nil, students); err != nil {
		t.Fatal(err)
	}
	from, err := backup.Open(t.Context(), where, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close() //nolint:errcheck // read only
	if got, err := backup.ReadForgotten(t.Context(), from); err != nil || len(got) != 1 {
		t.Errorf("got %v, error %v; want one student", got, err)
	}
}
