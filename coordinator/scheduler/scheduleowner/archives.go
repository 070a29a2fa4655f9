package scheduleowner

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"cohort/dataplane/lake"
)

// maxIndexSize is the number of bytes at an archive's end that are kept to read its index, which has about 100 bytes for each file.
const maxIndexSize = 8 << 20

// fileSum identifies a file's content well enough to tell an edit from a copy.
type fileSum struct {
	size uint64
	crc  uint32
}

// holdSameFiles reports whether two settings name uploaded zip archives with the same files. Clients and their releases pack the same
// directory into different bytes.
func holdSameFiles(ctx context.Context, uploads lake.Blobs, a, b any) bool {
	first := listArchive(ctx, uploads, a)
	return len(first) > 0 && maps.Equal(first, listArchive(ctx, uploads, b))
}

// listArchive returns the files of the zip archive that a setting names, or nil if there is no such upload. An upload that cannot be
// read is no error, because a schedule must remain replaceable after its upload was erased or lost.
func listArchive(ctx context.Context, uploads lake.Blobs, setting any) map[string]fileSum {
	reference, _ := setting.(string)
	hash, isUpload := strings.CutPrefix(reference, uploadPrefix)
	if !isUpload {
		return nil
	}
	blob, err := uploads.Get(ctx, hash)
	if err != nil {
		return nil
	}
	defer blob.Close() //nolint:errcheck // read only
	r := bufio.NewReader(lake.ContextReader(ctx, blob))
	if magic, _ := r.Peek(2); string(magic) != "PK" {
		return nil
	}
	var end tail
	size, err := io.Copy(&end, r)
	if err != nil {
		return nil
	}
	archive, err := zip.NewReader(&end, size)
	if err != nil {
		return nil
	}
	files := map[string]fileSum{}
	for _, f := range archive.File {
		isBytecode := slices.Contains(strings.Split(f.Name, "/"), "__pycache__") // stored schedules may have it, but clients omit it
		if f.Mode().IsRegular() && !isBytecode {
			files[f.Name] = fileSum{size: f.UncompressedSize64, crc: f.CRC32}
		}
	}
	return files
}

// tail keeps the last maxIndexSize bytes of a stream, or more. An upload cannot be read at an offset, and may not fit into memory.
type tail struct {
	skipped int64
	kept    []byte
}

func (t *tail) Write(p []byte) (int, error) {
	if extra := len(t.kept) - maxIndexSize; extra > maxIndexSize {
		t.skipped += int64(extra)
		t.kept = append(t.kept[:0], t.kept[extra:]...)
	}
	t.kept = append(t.kept, p...)
	return len(p), nil
}

// ReadAt takes an offset in the whole stream. It fails for the bytes that were skipped.
func (t *tail) ReadAt(p []byte, offset int64) (int, error) {
	return bytes.NewReader(t.kept).ReadAt(p, offset-t.skipped)
}
