package decode

import (
	"archive/zip"
	"bufio"
	"context"
	"errors"
	"io"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
)

// explainCorruption replaces the error of a row if the row comes from a compressed file that is corrupt. A checksum follows
// its data, so a flipped bit first appears as an invalid row, and the row's error would send the user to the wrong fix.
func explainCorruption(ctx context.Context, files []File, err error) error {
	input, isInput := errors.AsType[*dataplane.InputError](err)
	if !isInput {
		return err
	}
	name, _, hasPlace := strings.Cut(input.File, phrase.RowSeparator)
	if !hasPlace && input.Row == 0 {
		return err
	}
	corruption, isCorrupt := errors.AsType[*dataplane.InputError](verifyOneOf(ctx, files, name))
	if !isCorrupt || corruption.Text == input.Text { // an error about truncation also tells where the file ends
		return err
	}
	return corruption
}

// verifyChecksums reads the named file to its end, if it has a checksum. The file is f, or lies in the directory or archive f.
func (f *File) verifyChecksums(ctx context.Context, name string) error {
	if f.directory != nil {
		return verifyOneOf(ctx, f.directory.Files, name)
	}
	rc, err := f.Open(ctx)
	if err != nil {
		return err
	}
	defer rc.Close() //nolint:errcheck // read only
	stored := bufio.NewReader(rc)
	_, isCompressed := detectCompression(stored)
	isEntry := f.depth > 0
	if !isCompressed && !isEntry && !startsWith(stored, magicZip) {
		return nil
	}
	return f.readDecompressed(ctx, stored, func(in *bufio.Reader) error {
		if startsWith(in, magicZip) {
			return f.decodeSpooled(nil, in, func(_ *sender, c *spooled) error { return f.verifyEntry(ctx, c, name) })
		}
		_, err := io.Copy(io.Discard, in)
		return err
	})
}

// verifyEntry calls verifyChecksums for the entry of the archive f that holds the named file.
func (f *File) verifyEntry(ctx context.Context, c *spooled, name string) error {
	archive, err := zip.NewReader(c, c.size)
	if err != nil {
		return f.zipError(err)
	}
	var entries []File
	for _, z := range archive.File {
		entries = append(entries, f.entry(z))
	}
	return verifyOneOf(ctx, entries, name)
}

// verifyOneOf calls verifyChecksums for the files that may be, or may hold, the named file.
func verifyOneOf(ctx context.Context, files []File, name string) error {
	for _, file := range files {
		if file.directory == nil && name != file.Name && !strings.HasPrefix(name, file.Name+"/") {
			continue
		}
		if err := file.verifyChecksums(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
