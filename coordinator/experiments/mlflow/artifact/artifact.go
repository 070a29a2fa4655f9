// Package artifact stores MLflow artifacts of any size as blobs of at most 16 MiB, and supports
// range reads.
package artifact

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane/lake"
)

// PartSize is the maximum size of a part in bytes.
const PartSize = 16 << 20

// header is the prefix of each part's blob. It keeps a part from being mistaken for a manifest. It also keeps a part
// from having the same hash as one of cohort's own blobs, which may be erased.
const header = "cohort part 1\n"

// maxConcurrentParts is the number of parts stored concurrently. While one part is being read, earlier parts are
// replicated to other coordinators.
const maxConcurrentParts = 4

// Part identifies a blob that holds up to PartSize bytes of a file.
type Part struct {
	Hash string `json:"hash"`
	Size int64  `json:"size"` // size in bytes, without the header
}

// Size returns the total size of a file's parts.
func Size(parts []Part) (size int64) {
	for _, p := range parts {
		size += p.Size
	}
	return size
}

// Revision returns a short text that changes with a file's content, or "" for an empty file.
func Revision(parts []Part) string {
	if len(parts) == 0 {
		return ""
	}
	sum := sha256.New()
	for _, p := range parts {
		sum.Write([]byte(p.Hash))
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

// Write stores the content of r as parts. It streams the content and never holds a whole part in memory.
func Write(ctx context.Context, blobs lake.Blobs, r io.Reader) (parts []Part, err error) {
	writers, ctx := errgroup.WithContext(ctx)
	writers.SetLimit(maxConcurrentParts)
	var started []*Part
	for buffered := bufio.NewReaderSize(r, 256<<10); err == nil; {
		if _, err = buffered.Peek(1); err != nil {
			break
		}
		part := &Part{}
		started = append(started, part)
		from, to := io.Pipe()
		writers.Go(func() (err error) {
			part.Hash, _, err = blobs.Put(ctx, io.MultiReader(strings.NewReader(header), from))
			_ = from.CloseWithError(err) // never fails
			return err
		})
		part.Size, err = copyPart(to, buffered)
		_ = to.CloseWithError(err) // never fails
	}
	if failed := writers.Wait(); failed != nil {
		return nil, failed //nolint:wrapcheck // the error already says that storing a blob failed
	}
	if !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read the file: %w", err)
	}
	for _, p := range started {
		parts = append(parts, *p)
	}
	return parts, nil
}

// copyPart copies up to PartSize bytes straight from a reader's buffer.
func copyPart(w io.Writer, r *bufio.Reader) (size int64, err error) {
	for size < PartSize && err == nil {
		var chunk []byte
		chunk, err = r.Peek(int(min(int64(r.Size()), PartSize-size)))
		if len(chunk) > 0 {
			if _, err := w.Write(chunk); err != nil {
				return size, err
			}
		}
		n, _ := r.Discard(len(chunk)) // cannot fail, because the bytes are buffered
		size += int64(n)
	}
	if errors.Is(err, io.EOF) {
		return size, nil
	}
	return size, err
}

// Reader reads a file. It holds one part in memory, because it verifies a part's hash before it returns any of its
// bytes. It is not safe for concurrent use.
type Reader struct {
	read   func(hash string) ([]byte, error)
	parts  []Part
	loaded string // hash of the part that is held in data
	data   []byte
}

// NewReader returns a Reader for a file. Its reads use ctx.
func NewReader(ctx context.Context, blobs lake.Blobs, parts []Part) *Reader {
	return &Reader{parts: parts, read: func(hash string) ([]byte, error) { return lake.Read(ctx, blobs, hash) }}
}

// ReadAt implements io.ReaderAt, except that it must not be called concurrently.
func (r *Reader) ReadAt(into []byte, offset int64) (n int, err error) {
	for k, p := range r.parts {
		if n == len(into) {
			break
		}
		if offset >= p.Size {
			offset -= p.Size
			continue
		}
		if err := r.load(p); err != nil {
			return n, fmt.Errorf("read artifact part %d of %d: %w", k+1, len(r.parts), err)
		}
		n = n + copy(into[n:], r.data[offset:])
		offset = 0
	}
	if n < len(into) {
		return n, io.EOF
	}
	return n, nil
}

func (r *Reader) load(p Part) error {
	if r.loaded == p.Hash && int64(len(r.data)) == p.Size {
		return nil
	}
	blob, err := r.read(p.Hash)
	if err != nil {
		return err
	}
	data, ok := bytes.CutPrefix(blob, []byte(header))
	if !ok || int64(len(data)) != p.Size {
		return fmt.Errorf("blob %s is not the expected %d-byte part of an artifact", p.Hash, p.Size)
	}
	r.loaded = p.Hash
	r.data = data
	return nil
}
