package journal

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/zstdframe"
)

// recordsHeader is the first line of a segment's records blob. DESIGN.md describes the format.
const recordsHeader = "cohort journal 1\n"

var errTruncated = errors.New("the journal blob is truncated")

// rowKind says what a row contains.
type rowKind byte

const (
	hasRecord  rowKind = 'r'
	hasSeries  rowKind = 's' // series only; the record is in a later segment
	isDeletion rowKind = 'd'
)

// row is a segment's data for one key.
type row struct {
	key    string
	kind   rowKind
	record []byte
	blobs  []string
	length int    // length of the series in bytes
	series []byte // Zstandard frames; nil until loaded
}

// segment is the in-memory index of a stored segment.
type segment struct {
	wire.JournalSegment
	places map[string]rowEntry
}

type rowEntry struct {
	offset, length int // position of the series in the series blob
	kind           rowKind
	namesBlobs     bool
}

func (p rowEntry) cut(blob []byte) ([]byte, error) {
	if p.length > len(blob)-p.offset {
		return nil, errTruncated
	}
	return blob[p.offset : p.offset+p.length : p.offset+p.length], nil
}

func newSegment(stored wire.JournalSegment, rows []row) *segment {
	s := &segment{stored, make(map[string]rowEntry, len(rows))}
	offset := 0
	for _, r := range rows {
		s.places[r.key] = rowEntry{offset, r.length, r.kind, len(r.blobs) > 0}
		offset += r.length
	}
	return s
}

// writeSegment stores the blobs of a segment.
func writeSegment(ctx context.Context, blobs lake.Blobs, first, last uint64, rows []row) (*segment, error) {
	var series []byte
	for k := range rows {
		rows[k].length = len(rows[k].series)
		series = append(series, rows[k].series...)
	}
	records := encodeRows(rows)
	list := encodeList(rows)
	s := wire.JournalSegment{First: first, Last: last, Bytes: int64(len(records) + len(series))}
	for hash, content := range map[*string][]byte{&s.Records: zstdframe.Compress(records), &s.Series: series, &s.Named: list} {
		if len(content) == 0 {
			continue
		}
		var err error
		if *hash, _, err = blobs.Put(ctx, bytes.NewReader(content)); err != nil {
			return nil, fmt.Errorf("store journal entries %d to %d as a blob: %w", first, last, err)
		}
	}
	return newSegment(s, rows), nil
}

// encodeList returns a manifest of the blobs that rows reference, or nil if there are none. It has the same form as
// other manifests, so that retention and recovery can read it.
func encodeList(rows []row) (list []byte) {
	var named []map[string]string
	for _, r := range rows {
		for _, hash := range r.blobs {
			named = append(named, map[string]string{"hash": hash})
		}
	}
	if len(named) > 0 {
		list, _ = json.Marshal(map[string]any{"parts": named}) //nolint:errchkjson // contains only strings
	}
	return list
}

func encodeRows(rows []row) []byte {
	b := []byte(recordsHeader)
	for _, r := range rows {
		b = binary.AppendUvarint(append(b, byte(r.kind)), uint64(r.length))
		for _, field := range [][]byte{[]byte(r.key), r.record, []byte(strings.Join(r.blobs, " "))} {
			b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
		}
	}
	return b
}

func decodeRows(data []byte) (rows []row, err error) {
	rest, ok := bytes.CutPrefix(data, []byte(recordsHeader))
	if !ok {
		return nil, fmt.Errorf("the journal blob does not begin with the header %q", recordsHeader)
	}
	takeLength := func() int {
		n, size := binary.Uvarint(rest)
		ok = ok && size > 0 && n < 1<<31
		if !ok {
			return 0
		}
		rest = rest[size:]
		return int(n)
	}
	takeField := func() (field []byte) {
		if n := takeLength(); n <= len(rest) {
			field = rest[:n:n]
			rest = rest[n:]
		} else {
			ok = false
		}
		return field
	}
	for len(rest) > 0 && ok {
		r := row{kind: rowKind(rest[0])}
		rest = rest[1:]
		if r.kind != hasRecord && r.kind != hasSeries && r.kind != isDeletion {
			return nil, fmt.Errorf("row %d has the unknown kind %q", len(rows)+1, r.kind)
		}
		r.length = takeLength()
		r.key = string(takeField())
		r.record = takeField()
		r.blobs = strings.Fields(string(takeField()))
		rows = append(rows, r)
	}
	if !ok {
		return nil, errTruncated
	}
	return rows, nil
}

// readRows returns the rows of a segment without their series.
func readRows(ctx context.Context, blobs lake.Blobs, s wire.JournalSegment) (rows []row, err error) {
	data, err := lake.Read(ctx, blobs, s.Records)
	if err == nil {
		data, err = zstdframe.Decompress(nil, data)
	}
	if err == nil {
		rows, err = decodeRows(data)
	}
	if err != nil {
		return nil, wrapSegmentError(s, err)
	}
	return rows, nil
}

// readWhole returns the rows of a segment with their series.
func (x *index) readWhole(ctx context.Context, s *segment) ([]row, error) {
	rows, err := readRows(ctx, x.Blobs, s.JournalSegment)
	if err != nil || s.Series == "" {
		return rows, err
	}
	blob, err := x.readSeriesBlob(ctx, s.JournalSegment)
	for k := 0; k < len(rows) && blob != nil && err == nil; k++ {
		rows[k].series, err = s.places[rows[k].key].cut(blob)
	}
	if err != nil {
		return nil, wrapSegmentError(s.JournalSegment, err)
	}
	return rows, nil
}

// wrapSegmentError adds the segment's range to an error. A missing blob becomes an internal error, because the request
// is not at fault.
func wrapSegmentError(s wire.JournalSegment, err error) error {
	if errors.Is(err, lake.ErrNotFound) {
		err = &wire.Error{Code: wire.CodeInternal, Message: err.Error()}
	}
	return fmt.Errorf("segment from %d to %d: %w", s.First, s.Last, err)
}
