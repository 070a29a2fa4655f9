package arrowipc

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	flatbuffers "github.com/google/flatbuffers/go"
	"github.com/klauspost/compress/zstd"
)

// Arrow's reader creates a streaming decoder for each record batch, and clearing that decoder's window of 8 MiB takes longer than
// the decompression. This file therefore decompresses a batch before Arrow reads it.

// Offsets of fields in the virtual tables of Arrow's Message.fbs.
const (
	messageHeaderField    = 8
	batchBuffersField     = 8
	batchCompressionField = 10
)

const (
	// A buffer's entry in the metadata has its offset in the body and its length, as two int64 values.
	bufferEntryBytes = 16
	// A compressed buffer begins with its decompressed size, or with notCompressed.
	sizeBytes     = 8
	notCompressed = math.MaxUint64
)

// The decoder is created when the program starts, because a channel from a testing/synctest bubble cannot be used outside it.
var decoder, _ = zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true)) //nolint:gochecknoglobals // it holds only buffers

// decompressBatch returns the metadata and the body of an equivalent record batch whose buffers are marked as not compressed.
// Like Arrow's reader, it panics on corrupt offsets and lengths.
func decompressBatch(meta, body []byte) (plainMeta, plainBody []byte, err error) {
	plainMeta = slices.Clone(meta)
	entries := bufferEntries(plainMeta)
	if entries == nil {
		return meta, body, nil
	}
	var buffers [][]byte
	total := 0
	for entry := range slices.Chunk(entries, bufferEntryBytes) {
		offset := binary.LittleEndian.Uint64(entry)
		length := binary.LittleEndian.Uint64(entry[8:])
		buffer := body[offset:][:length]
		buffers = append(buffers, buffer)
		total += plainLength(buffer)
		if total > decodeLimit {
			return nil, nil, fmt.Errorf("%w: a decompressed message is too large", ErrFormat)
		}
	}

	plainBody = make([]byte, 0, total)
	for k, buffer := range buffers {
		entry := entries[k*bufferEntryBytes:]
		binary.LittleEndian.PutUint64(entry, uint64(len(plainBody)))
		binary.LittleEndian.PutUint64(entry[8:], uint64(plainLength(buffer)))
		if plainBody, err = appendPlain(plainBody, buffer); err != nil {
			return nil, nil, err
		}
	}
	return plainMeta, plainBody, nil
}

// bufferEntries returns the part of a record batch's metadata that locates its buffers, or nil if the batch is not compressed.
func bufferEntries(meta []byte) []byte {
	message := flatbuffers.Table{Bytes: meta, Pos: flatbuffers.GetUOffsetT(meta)}
	var batch flatbuffers.Table
	message.Union(&batch, flatbuffers.UOffsetT(message.Offset(messageHeaderField)))
	field := flatbuffers.UOffsetT(batch.Offset(batchBuffersField))
	if field == 0 || batch.Offset(batchCompressionField) == 0 {
		return nil
	}
	return meta[batch.Vector(field):][:batch.VectorLen(field)*bufferEntryBytes]
}

// isCompressed reports whether a buffer of a compressed batch is compressed itself.
func isCompressed(buffer []byte) bool {
	return len(buffer) > 0 && binary.LittleEndian.Uint64(buffer) != notCompressed
}

// plainLength returns the number of bytes that appendPlain appends for a buffer, or a number above decodeLimit.
func plainLength(buffer []byte) int {
	if !isCompressed(buffer) {
		return len(buffer)
	}
	return sizeBytes + int(min(binary.LittleEndian.Uint64(buffer), decodeLimit))
}

// appendPlain appends a buffer in the form that is not compressed. body must have room for it.
func appendPlain(body, buffer []byte) ([]byte, error) {
	if !isCompressed(buffer) {
		return append(body, buffer...), nil
	}
	end := len(body) + plainLength(buffer)
	body = binary.LittleEndian.AppendUint64(body, notCompressed)
	body, err := decoder.DecodeAll(buffer[sizeBytes:], body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if len(body) != end {
		return nil, fmt.Errorf("%w: a decompressed buffer does not have its declared size", ErrFormat)
	}
	return body, nil
}
