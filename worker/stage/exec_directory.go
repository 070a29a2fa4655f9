package stage

import (
	"archive/zip"
	"context"
	"errors"
	"io"
	"path"
	"path/filepath"

	"cohort/dataplane/storage/dirzip"
	"cohort/worker/task"
)

// unpackInput replaces a fetched input with its directory, if it is another stage's output directory or if the job declares it
// as a directory. Any other input stays a file.
func (w *workDir) unpackInput(ctx context.Context, name string, isDeclared bool) error {
	archive, err := zip.OpenReader(filepath.Join(w.dir, name))
	switch {
	case err != nil && !isDeclared:
		return nil
	case errors.Is(err, zip.ErrFormat):
		return task.Inputf("the input has directory: true, but is not a zip archive")
	case err != nil:
		return err
	}
	defer archive.Close() //nolint:errcheck // read only
	if !isDeclared && !dirzip.IsOutput(&archive.Reader) {
		return nil
	}
	if err := dirzip.CheckSize(&archive.Reader); err != nil {
		return task.Inputf("%v", err)
	}
	if err := errors.Join(w.root.Remove(name), w.root.Mkdir(name, 0o700)); err != nil { // the open archive stays readable
		return err
	}
	err = dirzip.Read(ctx, &archive.Reader, func(entry dirzip.Entry, content io.Reader) error {
		return w.unpackEntry(path.Join(name, entry.Name), entry, content)
	})
	if errors.Is(err, dirzip.ErrUnsafeName) {
		return task.Inputf("%v", err)
	}
	return err
}

func (w *workDir) unpackEntry(name string, entry dirzip.Entry, content io.Reader) error {
	if entry.Mode.IsDir() {
		return w.root.MkdirAll(name, 0o700)
	}
	if entry.IsBrokenLink { // the target's directory is missing too, so the command cannot create a file through the link
		return errors.Join(w.root.MkdirAll(path.Dir(name), 0o700), w.root.Symlink(".missing/target", name))
	}
	err := w.writeFile(name, func(file io.Writer) error {
		_, err := io.Copy(file, content)
		return err
	})
	if err != nil || !entry.IsExecutable() {
		return err
	}
	return w.root.Chmod(name, 0o700)
}
