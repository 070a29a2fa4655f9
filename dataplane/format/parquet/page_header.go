package parquet

import (
	"bytes"
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/thrift/lib/go/thrift"
)

// The page types that are read. Pages of other types are skipped.
const (
	dataPageV1     = 0
	dictionaryPage = 2
	dataPageV2     = 3
)

// pageHeader has the fields of parquet.thrift's PageHeader that are needed to read a page.
type pageHeader struct {
	kind             int32
	size, storedSize int // decompressed and stored size in bytes
	crc              uint32
	hasCRC           bool
	values           int // number of values, including nulls
	encoding         parquet.Encoding

	definitionEncoding, repetitionEncoding parquet.Encoding // version 1 only
	definitionBytes, repetitionBytes       int              // version 2 only; its levels are never compressed
	uncompressed                           bool             // version 2 only: the values are not compressed either
}

// fieldID holds the Thrift ID of a PageHeader field, and the ID of a field nested in it. The second ID is 0 for a
// top-level field.
type fieldID [2]int16

// parsePageHeader decodes the header at the start of data, and returns its length.
//
//nolint:contextcheck // it decodes bytes in memory
func parsePageHeader(data []byte) (h pageHeader, length int, err error) {
	in := &thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(data)}
	f := map[fieldID]int32{}
	if err := readFields(context.Background(), thrift.NewTCompactProtocolConf(in, nil), 0, f); err != nil {
		return h, 0, fmt.Errorf("%w: a page header cannot be decoded", errCorrupt)
	}
	crc, hasCRC := f[fieldID{4}]
	h = pageHeader{kind: f[fieldID{1}], size: int(f[fieldID{2}]), storedSize: int(f[fieldID{3}]), crc: uint32(crc), hasCRC: hasCRC}
	switch h.kind {
	case dataPageV1:
		h.values = int(f[fieldID{5, 1}])
		h.encoding = parquet.Encoding(f[fieldID{5, 2}])
		h.definitionEncoding = parquet.Encoding(f[fieldID{5, 3}])
		h.repetitionEncoding = parquet.Encoding(f[fieldID{5, 4}])
	case dictionaryPage:
		h.values = int(f[fieldID{7, 1}])
	case dataPageV2:
		h.values = int(f[fieldID{8, 1}])
		h.encoding = parquet.Encoding(f[fieldID{8, 4}])
		h.definitionBytes = int(f[fieldID{8, 5}])
		h.repetitionBytes = int(f[fieldID{8, 6}])
		compressed, isSet := f[fieldID{8, 7}]
		h.uncompressed = isSet && compressed == 0
	}
	if _, hasSize := f[fieldID{3}]; !hasSize || min(h.size, h.storedSize, h.values, h.definitionBytes, h.repetitionBytes) < 0 {
		return h, 0, fmt.Errorf("%w: a page header has a missing or negative size", errCorrupt)
	}
	return h, len(data) - in.Len(), nil
}

// readFields stores the 32-bit integers and the booleans of a struct. outer is the ID of the struct, or 0 for PageHeader.
// Deeper structs, such as statistics, are skipped.
func readFields(ctx context.Context, p thrift.TProtocol, outer int16, into map[fieldID]int32) error {
	if _, err := p.ReadStructBegin(ctx); err != nil {
		return err
	}
	for {
		_, kind, id, err := p.ReadFieldBegin(ctx)
		if err != nil {
			return err
		}
		key := fieldID{outer, id}
		if outer == 0 {
			key = fieldID{id}
		}
		switch {
		case kind == thrift.STOP:
			return p.ReadStructEnd(ctx)
		case kind == thrift.I32:
			into[key], err = p.ReadI32(ctx)
		case kind == thrift.BOOL:
			var set bool
			set, err = p.ReadBool(ctx)
			into[key] = 0
			if set {
				into[key] = 1
			}
		case kind == thrift.STRUCT && outer == 0 && id > 0:
			err = readFields(ctx, p, id, into)
		default:
			err = thrift.SkipDefaultDepth(ctx, p, kind)
		}
		if err != nil {
			return err
		}
	}
}
