package backup_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
)

func newKeys(t *testing.T) atrest.Keys {
	t.Helper()
	keys, err := atrest.ReadKeys(atresttest.NewSecret(t), "test")
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func TestEncryptedSnapshot_RequiresItsKey(t *testing.T) {
	t.Parallel()
	keys, others := newKeys(t), newKeys(t)
	for _, where := range []string{t.TempDir(), filepath.Join(t.TempDir(), "all.zip")} {
		c := filled(t)
		s, err := backup.SaveTo(t.Context(), c, where, keys, nil)
		if err != nil {
			t.Fatal(err)
		}
		if s.Added == 0 || s.Added > s.Bytes+1 {
			t.Errorf("of %d plain bytes %d were added", s.Bytes, s.Added)
		}
		same(t, c, restored(t, where, append(others[:1:1], keys...)))
		err = filepath.WalkDir(where, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			data, err := os.ReadFile(path)
			if bytes.Contains(data, []byte("blob 1")) || bytes.Contains(data, []byte(`"cluster"`)) {
				t.Errorf("%s is not encrypted", path)
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
		for _, wrong := range []atrest.Keys{nil, others} {
			from, err := backup.Open(t.Context(), where, wrong)
			if err != nil {
				t.Fatal(err)
			}
			_, err = backup.Read(t.Context(), from, "")
			if e, ok := errors.AsType[*wire.Error](err); !ok || e.Code != wire.CodeNotFound || !strings.Contains(err.Error(), "encrypted") {
				t.Errorf("without the key: %v", err)
			}
			if err := from.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// A save adds only new files, unless the key has changed, in which case it stores all files again. With both keys, all
// snapshots can be restored, including the unencrypted snapshot.
func TestSave_StoresAllFilesAgainAfterKeyChange(t *testing.T) {
	t.Parallel()
	c, where := filled(t), t.TempDir()
	first := newKeys(t)
	both := append(newKeys(t), first...)
	var files []int
	var names []string
	for _, keys := range []atrest.Keys{nil, first, first, both, both} {
		c.taken++
		s, err := backup.SaveTo(t.Context(), c, where, keys, nil)
		if err != nil {
			t.Fatal(err)
		}
		files, names = append(files, s.Files), append(names, s.Name)
	}
	if files[0] < 30 || files[1] != files[0] || files[3] != files[0] || files[2] != files[4] || files[2] > 3 {
		t.Errorf("files that were added: %v", files)
	}
	from, err := backup.Open(t.Context(), where, both)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close() //nolint:errcheck // read only
	if got, err := backup.List(t.Context(), from); !slices.Equal(got, names) || err != nil {
		t.Errorf("%v, %v; want %v", got, err, names)
	}
	for _, name := range names {
		m, err := backup.Read(t.Context(), from, name)
		if err != nil {
			t.Fatal(err)
		}
		if err := backup.Check(t.Context(), from, m, nil); err != nil {
			t.Error(err)
		}
	}
}

func TestEncryptedSnapshot_IsRejectedIfCorrupt(t *testing.T) {
	t.Parallel()
	c, where, keys := filled(t), t.TempDir(), newKeys(t)
	if _, err := backup.SaveTo(t.Context(), c, where, keys, nil); err != nil {
		t.Fatal(err)
	}
	from, err := backup.Open(t.Context(), where, keys)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close() //nolint:errcheck // read only
	m, err := backup.Read(t.Context(), from, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"blobs", "parts", "snapshots"} {
		var found []string
		for _, depth := range []string{"*", "*/*"} {
			paths, _ := filepath.Glob(filepath.Join(where, "key-*", kind, depth))
			found = append(found, paths...)
		}
		path := found[len(found)-1]
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for what, altered := range map[string][]byte{"altered": append(data[:len(data)-1:len(data)-1], data[len(data)-1]+1), "cut off": data[:len(data)-1], "empty": nil} {
			if err := os.WriteFile(path, altered, 0o600); err != nil {
				t.Fatal(err)
			}
			err := backup.Check(t.Context(), from, m, nil)
			if kind == "snapshots" {
				_, err = backup.Read(t.Context(), from, m.Name)
			}
			if !errors.Is(err, backup.ErrCorrupt) {
				t.Errorf("%s, %s: %v", path, what, err)
			}
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
