package decode

import (
	"bufio"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
)

// errCorruptCompression means that compressed data is corrupt.
var errCorruptCompression = errors.New("the compressed data is corrupt")

// compression is a compression format that is detected by its magic number.
type compression struct {
	magic string
	open  func(io.Reader) (io.Reader, error)
}

func compressionFormats() []compression {
	return []compression{
		{"\x1f\x8b", func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
		{"\x28\xb5\x2f\xfd", func(r io.Reader) (io.Reader, error) {
			// Decoding already runs in parallel with mapping, so more decoder goroutines would only wait.
			return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxZstdWindow))
		}},
		{"BZh", func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
		{"\xfd7zXZ\x00", func(r io.Reader) (io.Reader, error) { return xz.NewReader(r) }},
	}
}

const (
	// maxLayers is how many times a file may be compressed. A .csv.gz file that was uploaded with
	// "Content-Encoding: gzip" is compressed twice.
	maxLayers = 2
	// maxZstdWindow limits the memory for decompression. It equals the window of zstd --long.
	maxZstdWindow = 128 << 20
)

// decompressInput returns a reader for the decompressed content of in. Uncompressed input is returned unchanged.
func decompressInput(in *bufio.Reader) (*bufio.Reader, error) {
	for range maxLayers {
		format, isCompressed := detectCompression(in)
		if !isCompressed {
			break
		}
		r, err := format.open(in)
		if errors.Is(err, io.EOF) { // the file ends within its header
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return nil, wrapCorruption(err)
		}
		in = bufio.NewReaderSize(&decompressor{from: r}, readAhead)
	}
	return in, nil
}

// detectCompression recognises a compression format by its magic number. It does not consume any input.
func detectCompression(in *bufio.Reader) (format compression, ok bool) {
	for _, format := range compressionFormats() {
		if startsWith(in, format.magic) {
			return format, true
		}
	}
	return compression{}, false
}

// decompressor is a reader that wraps decompression errors in errCorruptCompression. It repeats its first error,
// because format detection ignores errors.
type decompressor struct {
	from io.Reader
	err  error
}

func (d *decompressor) Read(p []byte) (n int, err error) {
	if d.err == nil {
		n, err = d.from.Read(p)
		d.err = wrapCorruption(err)
	}
	return n, d.err
}

// wrapCorruption wraps a decompressor's error in errCorruptCompression. The libraries have no common error type, so
// readDecompressed finds out separately whether the cause was a failed read.
func wrapCorruption(err error) error {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, errCorruptCompression) {
		return err
	}
	return fmt.Errorf("%w (%v)", errCorruptCompression, err) //nolint:errorlint // the cause is only for display
}
