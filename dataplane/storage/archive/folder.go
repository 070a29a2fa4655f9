package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cohort/dataplane/lake"
	"cohort/dataplane/storage/durable"
)

// folder is a Store in a folder. A file is written under a temporary name, synced to disk and then
// renamed.
type folder struct{ dir string }

const (
	// tempFolder is the folder for files that are being written. What a killed process has left
	// there is removed after tempAge, when no process can still be writing it.
	tempFolder = ".new"
	tempAge    = 48 * time.Hour
)

func (f *folder) path(name string) string { return filepath.Join(f.dir, filepath.FromSlash(name)) }

func (f *folder) Put(ctx context.Context, name string, r io.Reader) error {
	err := errors.Join(durable.MakeFolder(f.path(tempFolder)), durable.MakeFolder(filepath.Dir(f.path(name))))
	if err != nil {
		return fmt.Errorf("write %s: %w", f.path(name), err)
	}
	return durable.ReplaceShared(f.path(tempFolder), f.path(name), 0o600, func(w io.Writer) error {
		_, err := io.Copy(w, lake.ContextReader(ctx, r))
		return err
	})
}

func (f *folder) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(f.path(name))
}

func (f *folder) List(ctx context.Context, prefix string, visit func(name string, size int64)) error {
	return f.ListFiles(ctx, prefix, func(file File) { visit(file.Name, file.Size) })
}

// ListFiles implements Store. It also removes files that killed processes have left long ago.
func (f *folder) ListFiles(ctx context.Context, prefix string, visit func(File)) error {
	if _, err := os.Stat(f.dir); errors.Is(err, fs.ErrNotExist) { // the folder is created by the first Put
		return nil
	}
	err := filepath.WalkDir(f.dir, func(path string, entry fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) { // another process has renamed or removed it meanwhile
			return nil
		}
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(f.dir, path)
		if err != nil {
			return err
		}
		switch name := filepath.ToSlash(relative); {
		case strings.HasPrefix(name, tempFolder+"/"):
			if time.Since(info.ModTime()) > tempAge {
				return removeFile(path)
			}
		case strings.HasPrefix(name, prefix):
			visit(File{name, info.Size(), info.ModTime()})
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("list %s: %w", f.dir, err)
	}
	return nil
}

func (f *folder) Remove(ctx context.Context, names ...string) error {
	changed := map[string]bool{}
	for _, name := range names {
		if err := errors.Join(ctx.Err(), removeFile(f.path(name))); err != nil {
			return err
		}
		changed[filepath.Dir(f.path(name))] = true
	}
	for dir := range changed {
		if err := durable.SyncFolder(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove files in %s: %w", dir, err)
		}
	}
	return nil
}

// removeFile removes a file that another process may have removed.
func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (f *folder) Close() error { return nil }
