package backup

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/klauspost/compress/zstd"
)

// Texts are split into parts by content-defined chunking: a part ends after a line whose checksum is a multiple of
// meanPartLines. Adding or changing lines therefore changes only the surrounding parts, and only those parts must be
// stored again.
const (
	meanPartLines = 1024     // average number of lines per part
	maxPartBytes  = 16 << 20 // a part also ends once it reaches this size
	// maxDecompressedBytes bounds the memory for reading a part. It is larger than maxPartBytes because
	// the last line of a part may be long.
	maxDecompressedBytes = 256 << 20
)

// textWriter stores a text as compressed parts. It skips parts of which the backup location has an intact copy.
type textWriter struct {
	ctx  context.Context //nolint:containedctx // the context of the save
	to   *saver
	zstd *zstd.Encoder

	sum             hash.Hash // running SHA-256 of the whole text
	part            []byte    // the lines of the current part
	text            Text
	compressedBytes int64 // compressed size of all parts in bytes, including those that were already stored
}

func newTextWriter(ctx context.Context, to *saver) (*textWriter, error) {
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, fmt.Errorf("compress snapshot data: %w", err)
	}
	return &textWriter{ctx: ctx, to: to, zstd: z, sum: sha256.New()}, nil
}

// addLine adds a line, which includes its newline character. The line is copied.
func (w *textWriter) addLine(line []byte) error {
	w.part = append(w.part, line...)
	if crc32.ChecksumIEEE(line)%meanPartLines != 0 && len(w.part) < maxPartBytes {
		return nil
	}
	return w.endPart()
}

// endPart stores the current part, if it has any lines, and begins the next one.
func (w *textWriter) endPart() error {
	if len(w.part) == 0 {
		return nil
	}
	w.sum.Write(w.part)
	packed := w.zstd.EncodeAll(w.part, nil)
	name := hashOf(packed)
	w.text.Bytes += int64(len(w.part))
	w.text.Parts = append(w.text.Parts, name)
	w.part = w.part[:0]
	w.compressedBytes += int64(len(packed))
	if ok, err := w.to.reuse(w.ctx, partFile(name), name); ok || err != nil {
		return err
	}
	return w.to.put(w.ctx, partFile(name), bytes.NewReader(packed))
}

// finish stores the last part, closes the encoder and returns the description of the text.
func (w *textWriter) finish() (Text, error) {
	err := w.endPart()
	w.text.SHA256 = hex.EncodeToString(w.sum.Sum(nil))
	return w.text, errors.Join(err, w.zstd.Close())
}

// textReader reads a text from its parts. At the end, Read verifies the checksum of the whole text. On a mismatch it
// returns an error that wraps ErrCorrupt instead of io.EOF.
type textReader struct {
	ctx  context.Context //nolint:containedctx // Read has no parameter for it
	from Reader
	text Text
	zstd *zstd.Decoder

	sum  hash.Hash
	next int    // index of the next part to load
	part []byte // the rest of the current part
}

func newTextReader(ctx context.Context, from Reader, text Text) (*textReader, error) {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxDecompressedBytes))
	if err != nil {
		return nil, fmt.Errorf("decompress snapshot data: %w", err)
	}
	return &textReader{ctx: ctx, from: from, text: text, zstd: z, sum: sha256.New()}, nil
}

func (r *textReader) Read(p []byte) (int, error) {
	for len(r.part) == 0 {
		if r.next == len(r.text.Parts) {
			if got := hex.EncodeToString(r.sum.Sum(nil)); got != r.text.SHA256 {
				return 0, fmt.Errorf("%w: its content has the hash %s, not %s", ErrCorrupt, got, r.text.SHA256)
			}
			return 0, io.EOF
		}
		if err := r.loadPart(r.text.Parts[r.next]); err != nil {
			return 0, err
		}
		r.next++
	}
	n := copy(p, r.part)
	r.part = r.part[n:]
	return n, nil
}

// loadPart reads and decompresses the part with the given hash.
func (r *textReader) loadPart(hash string) error {
	packed, err := readFile(r.ctx, r.from, partFile(hash), hash)
	if err != nil {
		return err
	}
	if r.part, err = r.zstd.DecodeAll(packed, r.part[:0]); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrCorrupt, partFile(hash), err)
	}
	r.sum.Write(r.part)
	return nil
}

func (r *textReader) Close() error {
	r.zstd.Close()
	return nil
}

// readFile returns the content of a small file, whose SHA-256 must be hash.
func readFile(ctx context.Context, from Reader, name, hash string) ([]byte, error) {
	var b bytes.Buffer
	if _, err := copyFile(ctx, from, name, hash, &b); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// copyFile copies a file, whose SHA-256 must be hash, and returns its size in bytes. The hash is
// checked at the end, when the content is already written.
func copyFile(ctx context.Context, from Reader, name, hash string, to io.Writer) (int64, error) {
	r, err := from.Open(ctx, name)
	if err != nil {
		return 0, corruptError(name, err)
	}
	defer r.Close() //nolint:errcheck // read only
	sum := sha256.New()
	n, err := io.Copy(io.MultiWriter(to, sum), r)
	if err != nil {
		return n, corruptError(name, err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != hash {
		return n, fmt.Errorf("%w: %s was altered: its hash is %s", ErrCorrupt, name, got)
	}
	return n, nil
}

// corruptError returns an error that wraps ErrCorrupt if err means that a file is missing or corrupt. Otherwise it
// returns err.
func corruptError(name string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %s is missing", ErrCorrupt, name)
	case errors.Is(err, zip.ErrChecksum), errors.Is(err, zip.ErrFormat):
		return fmt.Errorf("%w: %s was altered", ErrCorrupt, name)
	}
	return err
}

// forEachLine calls visit for each line of a text, including its newline character. The slice is
// reused after visit returns.
func forEachLine(r io.Reader, visit func(line []byte) error) error {
	b := bufio.NewReaderSize(r, 1<<20)
	var long []byte // the beginning of a line that is longer than the buffer
	for {
		line, err := b.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			long = append(long, line...)
			continue
		}
		if len(long) > 0 {
			long = append(long, line...)
			line = long
		}
		if len(line) > 0 {
			if err := visit(line); err != nil {
				return err
			}
		}
		long = long[:0]
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
