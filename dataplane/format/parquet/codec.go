package parquet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/pierrec/lz4/v4"
)

// decompressor decompresses src into dst, which has the expected size, and returns the result.
type decompressor func(dst, src []byte) ([]byte, error)

// lz4RawCodec is the codec LZ4_RAW, for which the library has no name.
const lz4RawCodec = compress.Compression(7)

// newDecompressor returns the decompressor of a codec, or nil if the pages are not compressed.
func newDecompressor(c compress.Compression) (decompressor, error) {
	switch c {
	case compress.Codecs.Uncompressed:
		return nil, nil //nolint:nilnil // there is nothing to decompress
	case compress.Codecs.Lz4:
		return decodeLegacyLZ4, nil
	case lz4RawCodec:
		return decodeLZ4Block, nil
	}
	codec, err := compress.GetCodec(c)
	if err != nil {
		return nil, fmt.Errorf("the compression %v is not supported: write the file with Snappy, Zstandard or gzip", c)
	}
	// The library's codecs panic on corrupt data, which File.guard turns into an error.
	return func(dst, src []byte) ([]byte, error) { return codec.Decode(dst, src), nil }, nil
}

func decodeLZ4Block(dst, src []byte) ([]byte, error) {
	n, err := lz4.UncompressBlock(src, dst)
	return dst[:max(n, 0)], err
}

// decodeLegacyLZ4 decodes the deprecated codec LZ4. Depending on the writer, a page has Hadoop's framing, is an LZ4 frame
// or is a single block.
func decodeLegacyLZ4(dst, src []byte) ([]byte, error) {
	const frameMagic = "\x04\x22\x4d\x18"
	switch {
	case decodeHadoopLZ4(dst, src):
		return dst, nil
	case bytes.HasPrefix(src, []byte(frameMagic)):
		_, err := io.ReadFull(lz4.NewReader(bytes.NewReader(src)), dst)
		return dst, err
	}
	return decodeLZ4Block(dst, src)
}

// decodeHadoopLZ4 decodes src into dst, and reports whether src has Hadoop's framing and fills dst exactly. A frame is
// its decompressed size followed by blocks, and each block is prefixed with its compressed size. Sizes are big-endian
// 32-bit integers.
func decodeHadoopLZ4(dst, src []byte) bool {
	for left := 0; len(src) >= 4; { // left counts the bytes that the current frame still lacks
		size := int64(binary.BigEndian.Uint32(src))
		src = src[4:]
		switch {
		case left == 0 && size <= int64(len(dst)):
			left = int(size)
		case left == 0 || size > int64(len(src)):
			return false
		default:
			block, err := decodeLZ4Block(dst[:left:left], src[:size])
			if err != nil {
				return false
			}
			dst = dst[len(block):]
			src = src[size:]
			left -= len(block)
		}
	}
	return len(src) == 0 && len(dst) == 0
}
