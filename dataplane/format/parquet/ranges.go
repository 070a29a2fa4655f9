package parquet

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet"
)

// tailBytes is the number of bytes that are first read from the end of a file. This covers the whole footer of most
// files.
const tailBytes = 64 << 10

// rangeReader reads byte ranges of a file. It remembers the first read error, because the Parquet library ignores some
// errors.
type rangeReader struct {
	content io.ReaderAt
	size    int64
	tail    []byte // the file's last bytes
	err     error
}

// ReadAt implements io.ReaderAt. It caches the end of the file. After the first error from the store, every call fails.
func (r *rangeReader) ReadAt(p []byte, off int64) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if off < 0 || off > r.size-int64(len(p)) {
		return 0, fmt.Errorf("%w: it is truncated", errCorrupt)
	}
	if r.tail == nil {
		tail := make([]byte, min(r.size, tailBytes))
		if _, r.err = r.content.ReadAt(tail, r.size-int64(len(tail))); r.err != nil {
			return 0, r.err
		}
		r.tail = tail
	}
	if from := off - (r.size - int64(len(r.tail))); from >= 0 {
		return copy(p, r.tail[from:]), nil
	}
	n, err := r.content.ReadAt(p, off)
	if n == len(p) {
		return n, nil
	}
	r.err = err
	return n, err
}

// seeker returns the file in the form that the library needs.
func (r *rangeReader) seeker() parquet.ReaderAtSeeker { return io.NewSectionReader(r, 0, r.size) }

// pieceBytes is the number of bytes of a column that are read at a time.
const pieceBytes = 8 << 20

// chunkReader reads the bytes of a column chunk.
type chunkReader struct {
	src     *rangeReader
	at, end int64  // offsets of the next byte to fetch and of the chunk's end
	ahead   []byte // bytes that were fetched but not read yet
}

// fetch reads until c.ahead has at least n bytes, or the chunk ends.
func (c *chunkReader) fetch(n int) error {
	if len(c.ahead) >= n || c.at == c.end {
		return nil
	}
	more := min(max(int64(n-len(c.ahead)), pieceBytes), c.end-c.at)
	next := make([]byte, len(c.ahead)+int(more))
	copy(next, c.ahead)
	if _, err := c.src.ReadAt(next[len(c.ahead):], c.at); err != nil {
		return err
	}
	c.at += more
	c.ahead = next
	return nil
}

// peek returns up to n bytes without consuming them.
func (c *chunkReader) peek(n int) ([]byte, error) {
	err := c.fetch(n)
	return c.ahead[:min(n, len(c.ahead))], err
}

// take reads the next n bytes. They stay valid after later calls.
func (c *chunkReader) take(n int) ([]byte, error) {
	if err := c.fetch(n); err != nil {
		return nil, err
	}
	if n > len(c.ahead) {
		return nil, errShortColumn
	}
	data := c.ahead[:n:n]
	c.ahead = c.ahead[n:]
	return data, nil
}
