package lake

import (
	"runtime"

	"github.com/apache/arrow/go/v17/parquet/compress"
)

// sharedEncoder wraps the Parquet library's zstd codec, and reuses its encoders for all pages at zstdLevel. The
// library creates an encoder for each page. That takes 1 to 2 MB of memory, and more time than compressing the small
// columns of a feature table. The compressed bytes are the same.
type sharedEncoder struct {
	compress.Codec
	small *encoderPool // for pages that fit into zstdWindow
}

// zstdWindow is the compression window size at zstdLevel. sharedEncoder.small saves memory by buffering one window,
// where the library's encoder buffers two. It is therefore slow for pages larger than a window, because it has
// to shift its buffer after each block.
const zstdWindow = 8 << 20

// EncodeLevel compresses one page.
func (s sharedEncoder) EncodeLevel(dst, src []byte, level int) []byte {
	switch {
	case level != zstdLevel:
		return s.Codec.EncodeLevel(dst, src, level)
	case len(src) > zstdWindow:
		return newEncoder().EncodeAll(src, dst[:0])
	}
	return s.small.encode(dst, src)
}

// compressPage compresses a page as the library does.
func compressPage(page []byte) []byte {
	codec, _ := compress.GetCodec(compress.Codecs.Zstd) // cannot fail, because init has registered the codec
	return codec.EncodeLevel(nil, page, zstdLevel)
}

// init registers sharedEncoder. The library requires this to happen before any goroutine reads its codec table. init
// also runs the encoders and the decoder once, so that they create their channels now. Otherwise the channels would
// belong to the first testing/synctest bubble that uses them.
func init() { //nolint:gochecknoinits // see above
	theirs, err := compress.GetCodec(compress.Codecs.Zstd)
	if err != nil {
		panic(err) // every version of the library has this codec
	}
	small := newEncoderPool(runtime.GOMAXPROCS(0))
	theirs.Decode(nil, small.encode(nil, []byte{0}))
	compress.RegisterCodec(compress.Codecs.Zstd, sharedEncoder{theirs, small})
}
