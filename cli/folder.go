package cli

import (
	"archive/zip"
	"compress/flate"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// packFolder returns an open archive of the files in a folder, or of one file. Equal files give equal bytes. Its file is
// removed already, and is gone once it is closed.
func packFolder(ctx context.Context, dir string) (*os.File, error) {
	file, err := os.CreateTemp("", "cohort-")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // where an open file can't be removed, it is left behind
	w := zip.NewWriter(file)
	w.RegisterCompressor(zip.Deflate, func(out io.Writer) (io.WriteCloser, error) { return flate.NewWriter(out, flate.BestSpeed) })
	files := 0
	if info, statErr := os.Stat(dir); statErr == nil && !info.IsDir() {
		files, err = 1, addFile(ctx, w, filepath.Base(dir), dir)
	} else {
		err = eachFile(dir, func(path string) error {
			files++
			name, err := filepath.Rel(dir, path)
			if err != nil {
				return err
			}
			return addFile(ctx, w, filepath.ToSlash(name), path)
		})
	}
	if err == nil && files == 0 {
		err = errors.New("the directory contains no files")
	}
	if err = errors.Join(err, w.Close()); err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = file.Close() // the first error says more
		return nil, fmt.Errorf("pack %s: %w", dir, err)
	}
	return file, nil
}

// addFile adds a file to an archive, without its time.
func addFile(ctx context.Context, w *zip.Writer, name, path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	out, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate})
	if err != nil {
		return err
	}
	_, err = io.Copy(out, stoppable{ctx, in})
	return err
}
