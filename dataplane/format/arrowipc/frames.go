package arrowipc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// frames passes the frames of a message to Arrow's reader. Unlike Arrow's own frame reader, it checks every length against the
// remaining bytes.
type frames struct {
	rest []byte
	last *ipc.Message
}

var _ ipc.MessageReader = (*frames)(nil)

// A frame starts with frameToken, followed by the length of its metadata: 8 bytes in all.
const (
	frameToken  = 0xFFFFFFFF
	framePrefix = 8
)

// newFrames returns a frame reader for message. It returns an error unless the message begins with the exact bytes of a
// schema that an Encoder writes.
func newFrames(message []byte) (*frames, error) {
	known, err := schemaFrames()
	if err != nil {
		return nil, err
	}
	for _, first := range known {
		if bytes.HasPrefix(message, first) {
			return &frames{rest: message}, nil
		}
	}
	return nil, fmt.Errorf("%w: unexpected schema", ErrFormat)
}

// schemaFrames caches encodeSchemas, which takes much longer than decoding a small message.
var schemaFrames = sync.OnceValues(encodeSchemas) //nolint:gochecknoglobals // read-only

// encodeSchemas returns the frame of each schema that an Encoder writes.
func encodeSchemas() (all [][]byte, err error) {
	for _, e := range allOptionalColumns() {
		var stream bytes.Buffer
		if err := ipc.NewWriter(&stream, ipc.WithSchema(schemaOf(e))).Close(); err != nil {
			return nil, fmt.Errorf("encode schema: %w", err)
		}
		all = append(all, stream.Bytes()[:stream.Len()-framePrefix]) // without the end-of-stream marker
	}
	return all, nil
}

// Message returns the next frame, or io.EOF at the end-of-stream marker.
func (f *frames) Message() (*ipc.Message, error) {
	if len(f.rest) < framePrefix || binary.LittleEndian.Uint32(f.rest) != frameToken {
		return nil, fmt.Errorf("%w: a frame header is missing or invalid", ErrFormat)
	}
	n := uint64(binary.LittleEndian.Uint32(f.rest[4:]))
	f.rest = f.rest[framePrefix:]
	if n == 0 {
		return nil, io.EOF
	}
	meta, err := f.take(n)
	if err != nil {
		return nil, err
	}
	header := ipc.NewMessage(memory.NewBufferBytes(meta), memory.NewBufferBytes(nil))
	body, err := f.take(uint64(header.BodyLen()))
	if err != nil {
		return nil, err
	}
	if header.Type() == ipc.MessageRecordBatch {
		if meta, body, err = decompressBatch(meta, body); err != nil {
			return nil, err
		}
	}
	f.last = ipc.NewMessage(memory.NewBufferBytes(meta), memory.NewBufferBytes(body))
	return f.last, nil
}

// take removes the next n bytes of the message and returns them.
func (f *frames) take(n uint64) ([]byte, error) {
	if n > uint64(len(f.rest)) {
		return nil, fmt.Errorf("%w: unexpected end of data", ErrFormat)
	}
	part := f.rest[:n:n]
	f.rest = f.rest[n:]
	return part, nil
}

// Retain does nothing: the garbage collector frees the bytes.
func (f *frames) Retain() {}

// Release does nothing.
func (f *frames) Release() {}
