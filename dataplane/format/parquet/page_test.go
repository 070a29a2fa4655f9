package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/pierrec/lz4/v4"
)

// compactInts encodes consecutive 32-bit fields in Thrift's compact protocol.
func compactInts(values ...int) (out []byte) {
	for _, v := range values {
		out = binary.AppendVarint(append(out, 0x15), int64(int32(v)))
	}
	return out
}

// storedPage returns the header and the stored bytes of a page that has three values and a checksum. For a version 2
// page, the header declares the first two stored bytes to be definition levels.
func storedPage(kind, size int, stored []byte) []byte {
	details := map[int][]byte{
		dataPageV1:     append([]byte{0x1c}, compactInts(3, 0, 3, 3)...),
		dictionaryPage: append([]byte{0x3c}, compactInts(3, 0)...),
		dataPageV2:     append([]byte{0x4c}, compactInts(3, 3, 3, 0, 2, 0)...),
	}[kind]
	return slices.Concat(compactInts(kind, size, len(stored), int(crc32.ChecksumIEEE(stored))), details, []byte{0, 0}, stored)
}

func readPage(data []byte, codec compress.Compression, verify bool) (p page, err error) {
	size := int64(len(data))
	r := pageReader{column: "c", bytes: &chunkReader{src: &rangeReader{content: bytes.NewReader(data), size: size}, end: size}, verify: verify, left: 3}
	if r.decompress, err = newDecompressor(codec); err != nil {
		return p, err
	}
	return r.next()
}

func TestPageReader_VerifiesChecksums(t *testing.T) {
	t.Parallel()
	for _, kind := range []int{dataPageV1, dictionaryPage, dataPageV2} {
		data := storedPage(kind, 6, []byte("abcdef"))
		if _, err := readPage(data, compress.Codecs.Uncompressed, true); err != nil {
			t.Errorf("intact page of type %d: %v", kind, err)
		}
		data[len(data)-1] ^= 1
		if _, err := readPage(data, compress.Codecs.Uncompressed, true); !errors.Is(err, errCorrupt) || !strings.Contains(err.Error(), "checksum") {
			t.Errorf("corrupt page of type %d: got %v, want a checksum error", kind, err)
		}
		if _, err := readPage(data, compress.Codecs.Uncompressed, false); err != nil {
			t.Errorf("unverified page of type %d: %v", kind, err)
		}
	}
}

func TestPageReader_ReadsEmptyPages(t *testing.T) {
	t.Parallel()
	c, levels := compress.Codecs, []byte{3 << 1, 0}
	for _, codec := range []compress.Compression{c.Snappy, c.Gzip, c.Zstd, c.Brotli, c.Lz4, lz4RawCodec} {
		p, err := readPage(storedPage(dataPageV2, 2, levels), codec, true)
		if err != nil || len(p.data) != 0 || !bytes.Equal(p.levels, levels) {
			t.Errorf("%v: got %+v, %v; want only the levels", codec, p, err)
		}
	}
}

// lz4Framings returns text compressed in each framing of the deprecated LZ4 codec.
func lz4Framings(t testing.TB, text []byte) map[string][]byte {
	t.Helper()
	block := func(text []byte) []byte {
		out := make([]byte, lz4.CompressBlockBound(len(text)))
		n, err := lz4.CompressBlock(text, out, nil)
		if err != nil {
			t.Fatal(err)
		}
		return out[:n]
	}
	size := func(b []byte) []byte { return binary.BigEndian.AppendUint32(nil, uint32(len(b))) }
	sized := func(text []byte) []byte { return append(size(block(text)), block(text)...) }
	var frame bytes.Buffer
	w := lz4.NewWriter(&frame)
	if _, err := w.Write(text); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot write an LZ4 frame")
	}
	a, b := text[:len(text)/3], text[len(text)/3:]
	return map[string][]byte{
		"block": block(text), "frame": frame.Bytes(), "Hadoop": slices.Concat(size(text), sized(text)),
		"two Hadoop frames": slices.Concat(size(a), sized(a), size(b), sized(b)), "two Hadoop blocks": slices.Concat(size(text), sized(a), sized(b)),
	}
}

func TestPageReader_ReadsLegacyLZ4(t *testing.T) {
	t.Parallel()
	text := bytes.Repeat([]byte("fractions "), 30)
	for name, stored := range lz4Framings(t, text) {
		if p, err := readPage(storedPage(dataPageV1, len(text), stored), compress.Codecs.Lz4, true); err != nil || !bytes.Equal(p.data, text) {
			t.Errorf("%s: got %q, %v; want the text", name, p.data, err)
		}
		if _, err := readPage(storedPage(dataPageV1, len(text), stored[:len(stored)/2]), compress.Codecs.Lz4, true); !errors.Is(err, errCorrupt) {
			t.Errorf("truncated %s: got %v, want a corrupt file", name, err)
		}
	}
}

func FuzzPageReader(f *testing.F) {
	text := bytes.Repeat([]byte("ab"), 30)
	for _, stored := range lz4Framings(f, text) {
		f.Add(storedPage(dataPageV1, len(text), stored))
		f.Add(storedPage(dataPageV2, 2+len(text), append([]byte{6, 1}, stored...)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := readPage(data, compress.Codecs.Lz4, false); err != nil && !errors.Is(err, errCorrupt) {
			t.Errorf("got %v, want a corrupt file", err)
		}
	})
}
