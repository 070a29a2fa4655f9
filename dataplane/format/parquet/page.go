package parquet

import (
	"fmt"
	"hash/crc32"
)

// page is a decompressed page.
type page struct {
	pageHeader
	levels []byte // version 2 only: the repetition levels, then the definition levels
	data   []byte // the values; in version 1 they follow the levels
}

// pageReader reads the pages of a column chunk.
type pageReader struct {
	column     string // the column's name, for error messages
	bytes      *chunkReader
	decompress decompressor // nil if the pages are not compressed
	verify     bool         // verify checksums
	left       int64        // number of values in the remaining data pages
}

var errShortColumn = fmt.Errorf("%w: a column is truncated", errCorrupt)

// next returns the next page.
func (r *pageReader) next() (p page, err error) {
	if r.left <= 0 {
		return p, errShortColumn
	}
	if p.pageHeader, err = r.readHeader(); err != nil {
		return p, err
	}
	if size := max(p.size, p.storedSize); size > maxPageBytes {
		return p, fmt.Errorf("%w: a page of %d bytes exceeds the size limit", errCorrupt, size)
	}
	stored, err := r.bytes.take(p.storedSize)
	if err != nil {
		return p, err
	}
	if r.verify && p.hasCRC && crc32.ChecksumIEEE(stored) != p.crc {
		return p, fmt.Errorf("%w: a page of column %q does not match its checksum; copy or export the file again", errCorrupt, r.column)
	}
	switch p.kind {
	case dataPageV1, dataPageV2:
		r.left -= int64(p.values)
	case dictionaryPage:
	default:
		return p, nil
	}
	return p, r.unpack(&p, stored)
}

// Most page headers have less than 100 bytes, but their statistics may hold long values.
const (
	usualHeaderBytes = 16 << 10
	maxHeaderBytes   = 16 << 20
)

func (r *pageReader) readHeader() (pageHeader, error) {
	for size := usualHeaderBytes; ; size *= 2 {
		data, err := r.bytes.peek(size)
		if err != nil {
			return pageHeader{}, err
		}
		if len(data) == 0 {
			return pageHeader{}, errShortColumn
		}
		h, length, err := parsePageHeader(data)
		if err == nil {
			_, err = r.bytes.take(length)
			return h, err
		}
		if len(data) < size || size >= maxHeaderBytes {
			return h, err
		}
	}
}

// unpack sets the levels and the data of a page from its stored bytes.
func (r *pageReader) unpack(p *page, stored []byte) (err error) {
	levels := p.repetitionBytes + p.definitionBytes
	if levels > min(len(stored), p.size) {
		return fmt.Errorf("%w: a page is too short for its repetition and definition levels", errCorrupt)
	}
	p.levels = stored[:levels:levels]
	p.data = stored[levels:]
	switch size := p.size - levels; {
	case size == 0: // a page of nulls may have no compressed bytes, which most codecs reject
		p.data = nil
	case r.decompress != nil && !p.uncompressed:
		if p.data, err = r.decompress(make([]byte, size), p.data); err != nil {
			return fmt.Errorf("%w: %w", errCorrupt, err)
		}
		if len(p.data) != size && p.kind != dataPageV2 { // version 2 does not need an exact size, because its levels are stored separately
			return fmt.Errorf("%w: a page has %d bytes instead of %d", errCorrupt, len(p.data), size)
		}
	}
	return nil
}
