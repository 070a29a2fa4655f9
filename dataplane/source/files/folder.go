package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"cohort/dataplane"
)

// folder is a store in the worker's file system. Files that it may not read are an error, and a
// symbolic link has the size of its file.
type folder struct{ dir string }

func openFolder(dir string) (store, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil, folderError(dir, err)
	}
	if !info.IsDir() {
		return nil, &dataplane.InputError{File: dir, Text: "is not a directory"}
	}
	return &folder{dir}, nil
}

// folderError returns an *InputError if trying again does not help, and another error if it may.
func folderError(name string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &dataplane.InputError{File: name, Text: "no such file or directory"}
	case errors.Is(err, fs.ErrPermission):
		return &dataplane.InputError{File: name, Text: "this worker does not have permission to read it"}
	}
	return fmt.Errorf("read %s: %w", name, err)
}

func (f *folder) String() string { return f.dir }

func (f *folder) parent() store {
	dir, err := filepath.EvalSymlinks(f.dir)
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if above := filepath.Dir(dir); err == nil && above != dir {
		return &folder{above}
	}
	return nil
}

func (f *folder) Close() error { return nil }

func (f *folder) list(ctx context.Context, prefix string, visit func(object) error) error {
	return f.walk(ctx, "", prefix, visit)
}

// walk calls visit for the files below a folder, and follows symbolic links. below is the name of
// the folder relative to the root; it is empty or ends in a slash.
func (f *folder) walk(ctx context.Context, below, prefix string, visit func(object) error) error {
	entries, err := os.ReadDir(filepath.Join(f.dir, filepath.FromSlash(below)))
	if err != nil {
		return folderError(f.String()+"/"+below, err)
	}
	for _, entry := range entries {
		name := below + entry.Name()
		if err := ctx.Err(); err != nil {
			return err
		}
		if !strings.HasPrefix(name, prefix) && !strings.HasPrefix(prefix, name+"/") {
			continue
		}
		if isHidden(entry.Name()) {
			if _, format := tableOf(name + "/"); format != "" {
				if err := visit(object{Name: name + "/"}); err != nil {
					return err
				}
			}
			continue
		}
		info, err := os.Stat(f.path(name))
		if err != nil {
			return folderError(name, err)
		}
		switch {
		case info.IsDir():
			err = f.walk(ctx, name+"/", prefix, visit)
		case info.Mode().IsRegular():
			err = visit(object{name, info.Size(), fileVersion(info)})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *folder) path(name string) string { return filepath.Join(f.dir, filepath.FromSlash(name)) }

// fileVersion returns the version of a file: its modification time.
func fileVersion(info fs.FileInfo) string { return strconv.FormatInt(info.ModTime().UnixNano(), 10) }

func (f *folder) open(_ context.Context, o object) (content, error) {
	r, err := os.Open(f.path(o.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, vanishedError(o)
	}
	if err != nil {
		return nil, folderError(o.Name, err)
	}
	c := &localFile{r, o}
	if err := c.check(); err != nil {
		_ = r.Close() // read only
		return nil, err
	}
	return c, nil
}

// localFile is the content of a file in a folder. Its handle still reads the same bytes after
// another file has been renamed to its name.
type localFile struct {
	*os.File
	planned object
}

func (f *localFile) check() error {
	info, err := f.Stat()
	if err != nil {
		return folderError(f.planned.Name, err)
	}
	if info.Size() != f.planned.Size || fileVersion(info) != f.planned.Version {
		return changedError(f.planned)
	}
	return nil
}

func (f *localFile) stream() (io.ReadCloser, error) {
	return io.NopCloser(io.NewSectionReader(f.File, 0, f.planned.Size)), nil
}

func changedError(o object) error {
	return &dataplane.InputError{File: o.Name, Text: "has changed since this extraction was planned"}
}

func vanishedError(o object) error {
	return &dataplane.InputError{File: o.Name, Text: "was deleted after this extraction was planned"}
}
