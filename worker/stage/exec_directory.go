package stage

import (
	"archive/zip"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// fetchDirectory unpacks a zip archive into the directory with the given name.
func (w *workDir) fetchDirectory(ctx context.Context, blobs lake.Blobs, name, hash string) error {
	const packed = jobfile.TemporaryFolder + "/input.zip"
	if err := w.fetchOne(ctx, blobs, packed, hash); err != nil {
		return err
	}
	defer w.root.Remove(packed) //nolint:errcheck // the whole directory is removed later
	archive, err := zip.OpenReader(filepath.Join(w.dir, packed))
	if errors.Is(err, zip.ErrFormat) {
		return task.Inputf("the input has directory: true, but is not a zip archive")
	}
	if err != nil {
		return err
	}
	defer archive.Close() //nolint:errcheck // read only
	for _, entry := range archive.File {
		if entry.FileInfo().IsDir() {
			continue
		}
		if !fs.ValidPath(entry.Name) {
			return task.Inputf("the archive's file %q is not a relative path inside the directory", entry.Name)
		}
		if err := w.unpackFile(ctx, path.Join(name, entry.Name), entry); err != nil {
			return err
		}
	}
	return nil
}

func (w *workDir) unpackFile(ctx context.Context, name string, entry *zip.File) error {
	content, err := entry.Open()
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	return w.writeFile(name, func(file io.Writer) error {
		_, err := io.Copy(file, lake.ContextReader(ctx, content))
		return err
	})
}
