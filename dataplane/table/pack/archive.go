// Package pack writes the zip archives in which logs are uploaded. Package decode reads them.
package pack

import (
	"archive/zip"
	"context"
	"errors"
	"io"

	"github.com/klauspost/compress/flate"

	"cohort/dataplane/lake"
	"cohort/dataplane/table/decode"
)

// WriteArchive writes a zip archive of the files that fill adds. In one release, the same files produce the same bytes.
func WriteArchive(to io.Writer, fill func(*zip.Writer) error) error {
	compressor, err := flate.NewWriter(nil, flate.BestSpeed)
	if err != nil {
		return err
	}
	w := zip.NewWriter(to)
	w.RegisterCompressor(zip.Deflate, func(out io.Writer) (io.WriteCloser, error) {
		compressor.Reset(out) // a new compressor for each file would allocate a megabyte
		return compressor, nil
	})
	return errors.Join(fill(w), w.Close())
}

// AddFile adds a file to an archive, without a modification time.
func AddFile(ctx context.Context, w *zip.Writer, f decode.File) error {
	in, err := f.Open(ctx)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	out, err := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: zip.Deflate})
	if err != nil {
		return err
	}
	_, err = io.Copy(out, lake.ContextReader(ctx, in))
	return err
}
