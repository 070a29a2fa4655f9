package parquet

import (
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/pierrec/lz4/v4"
)

// lz4Raw decompresses pages of the codec LZ4_RAW, which the library lacks.
type lz4Raw struct{ compress.Codec }

const lz4RawCodec = compress.Compression(7)

func init() { //nolint:gochecknoinits // the library looks codecs up by their number
	compress.RegisterCodec(lz4RawCodec, lz4Raw{})
}

// Decode implements compress.Codec. dst has the size of the decompressed page. Like the library's
// own codecs, it panics if the page is damaged.
func (lz4Raw) Decode(dst, src []byte) []byte {
	n, err := lz4.UncompressBlock(src, dst)
	if err != nil {
		panic(err)
	}
	return dst[:n]
}
