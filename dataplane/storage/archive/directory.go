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

// directory is a Store in a local directory. Each file is written under a temporary name, synced and then renamed.
type directory struct{ dir string }

const (
	// tempDir is the subdirectory for files that are being written. Leftovers of killed processes are removed after
	// tempAge, by which time no process can still be writing them.
	tempDir = ".new"
	tempAge = 48 * time.Hour
)

func (f *directory) path(name string) string { return filepath.Join(f.dir, filepath.FromSlash(name)) }

func (f *directory) Put(ctx context.Context, name string, r io.Reader) error {
	err := errors.Join(durable.MakeDir(f.path(tempDir)), durable.MakeDir(filepath.Dir(f.path(name))))
	if err != nil {
		return fmt.Errorf("write %s: %w", f.path(name), err)
	}
	return durable.ReplaceShared(f.path(tempDir), f.path(name), 0o600, func(w io.Writer) error {
		_, err := io.Copy(w, lake.ContextReader(ctx, r))
		return err
	})
}

func (f *directory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(f.path(name))
}

func (f *directory) List(ctx context.Context, prefix string, visit func(name string, size int64)) error {
	return f.ListFiles(ctx, prefix, func(file File) { visit(file.Name, file.Size) })
}

// ListFiles implements Store. It also removes temporary files that are older than tempAge. It enters only the directories that
// can hold a matching file, because others, such as a volume's lost+found, may be unreadable. An unreadable directory that can
// match is an error, because the caller would take its files for deleted.
func (f *directory) ListFiles(ctx context.Context, prefix string, visit func(File)) error {
	if _, err := os.Stat(f.dir); errors.Is(err, fs.ErrNotExist) { // the first Put creates the directory
		return nil
	}
	err := fs.WalkDir(os.DirFS(f.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil || name == "." {
			return err
		}
		isTemp := strings.HasPrefix(name+"/", tempDir+"/")
		isWanted := isTemp || strings.HasPrefix(name, prefix)
		if entry.IsDir() && !isWanted && !strings.HasPrefix(prefix, name+"/") {
			return fs.SkipDir
		}
		if entry.IsDir() || !isWanted {
			return nil
		}
		info, err := entry.Info()
		switch {
		case errors.Is(err, fs.ErrNotExist): // another process has just renamed or removed the file
		case err != nil:
			return err
		case !isTemp:
			visit(File{name, info.Size(), info.ModTime()})
		case time.Since(info.ModTime()) > tempAge:
			return removeFile(f.path(name))
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("list %s: %w", f.dir, err)
	}
	return nil
}

func (f *directory) Remove(ctx context.Context, names ...string) error {
	changed := map[string]bool{}
	for _, name := range names {
		if err := errors.Join(ctx.Err(), removeFile(f.path(name))); err != nil {
			return err
		}
		changed[filepath.Dir(f.path(name))] = true
	}
	for dir := range changed {
		if err := durable.SyncDir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove files in %s: %w", dir, err)
		}
	}
	return nil
}

// removeFile removes a file. A missing file is not an error, because another process may have removed it.
func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (f *directory) Close() error { return nil }
