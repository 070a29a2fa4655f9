package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/listing"
)

// directory is a store in the worker's file system. Unreadable files cause an error. Symbolic links are followed.
type directory struct{ dir string }

func openDir(dir string) (store, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil, dirError(dir, err)
	}
	if !info.IsDir() {
		return nil, &dataplane.InputError{File: dir, Text: "is not a directory"}
	}
	return &directory{dir}, nil
}

// dirError returns an *InputError if retrying will not help, and a plain error otherwise.
func dirError(name string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &dataplane.InputError{File: name, Text: "no such file or directory"}
	case errors.Is(err, fs.ErrPermission):
		return &dataplane.InputError{File: name, Text: "this process does not have permission to read it"}
	}
	return fmt.Errorf("read %s: %w", name, err)
}

func (f *directory) String() string { return f.dir }

func (f *directory) parent() store {
	dir, err := filepath.EvalSymlinks(f.dir)
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if above := filepath.Dir(dir); err == nil && above != dir {
		return &directory{above}
	}
	return nil
}

func (f *directory) Close() error { return nil }

func (f *directory) list(ctx context.Context, prefix string, visit func(object) error) error {
	return f.walk(ctx, "", prefix, visit)
}

// walk calls visit for the files under a directory, and follows symbolic links. The parameter below is that directory's
// path relative to the root, and is either empty or ends in a slash.
func (f *directory) walk(ctx context.Context, below, prefix string, visit func(object) error) error {
	entries, err := os.ReadDir(filepath.Join(f.dir, filepath.FromSlash(below)))
	if err != nil {
		return dirError(f.String()+"/"+below, err)
	}
	for _, entry := range entries {
		name := below + entry.Name()
		if err := ctx.Err(); err != nil {
			return err
		}
		if !strings.HasPrefix(name, prefix) && !strings.HasPrefix(prefix, name+"/") {
			continue
		}
		err := f.visitEntry(ctx, name, prefix, visit)
		if _, isFault := errors.AsType[*dataplane.InputError](err); isFault && listing.IsHidden(name) && !isRecord(name) {
			continue // writers may delete their temporary files at any time, or make them unreadable
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visitEntry calls visit for a file, or for the files below a directory.
func (f *directory) visitEntry(ctx context.Context, name, prefix string, visit func(object) error) error {
	info, err := os.Stat(f.path(name))
	switch {
	case err != nil:
		return dirError(name, err)
	case info.IsDir() && listing.IsOpaque(path.Base(name)):
		return visit(object{Name: name + "/"})
	case info.IsDir():
		return f.walk(ctx, name+"/", prefix, visit)
	case info.Mode().IsRegular():
		return visit(object{name, info.Size(), fileVersion(info)})
	}
	return nil
}

// isRecord reports whether name is the directory in which a streaming writer, such as Spark, logs its committed files.
// Although the directory is hidden, it must be readable, because it decides which files are selected.
func isRecord(name string) bool { return path.Base(name)+"/" == listing.SinkLogPrefix }

func (f *directory) path(name string) string { return filepath.Join(f.dir, filepath.FromSlash(name)) }

// fileVersion returns the version of a file: its modification time.
func fileVersion(info fs.FileInfo) string { return strconv.FormatInt(info.ModTime().UnixNano(), 10) }

func (f *directory) open(_ context.Context, o object) (content, error) {
	r, err := os.Open(f.path(o.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, vanishedError(o)
	}
	if err != nil {
		return nil, dirError(o.Name, err)
	}
	c := &localFile{r, o}
	if err := c.check(); err != nil {
		_ = r.Close() // read only
		return nil, err
	}
	return c, nil
}

// localFile is the content of a file in a directory. Its handle keeps reading the original file even if another file is
// renamed over it.
type localFile struct {
	*os.File
	planned object
}

func (f *localFile) check() error {
	info, err := f.Stat()
	if err != nil {
		return dirError(f.planned.Name, err)
	}
	if info.Size() != f.planned.Size || fileVersion(info) != f.planned.Version {
		return changedError(f.planned)
	}
	return nil
}

func (f *localFile) stream() (io.ReadCloser, error) {
	return io.NopCloser(io.NewSectionReader(f.File, 0, f.planned.Size)), nil
}

const (
	changedText  = "has changed since this extraction was planned"
	vanishedText = "was deleted after this extraction was planned"
)

func changedError(o object) error { return &dataplane.InputError{File: o.Name, Text: changedText} }

func vanishedError(o object) error {
	return &dataplane.InputError{File: o.Name, Text: vanishedText, Expired: true}
}

// isStale reports whether err means that an object has changed or been deleted since it was listed.
func isStale(err error) bool {
	fault, ok := errors.AsType[*dataplane.InputError](err)
	return ok && (fault.Text == changedText || fault.Text == vanishedText)
}
