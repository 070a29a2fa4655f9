package parquet

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/parquet/metadata"

	"cohort/dataplane"
)

// maxPageBytes is the maximum size of an uncompressed page. Writers usually aim for one megabyte.
const maxPageBytes = 1 << 28

// RowGroup is a row group that is being read.
type RowGroup struct {
	file    *File
	Rows    int64
	columns []textReader // nil for columns that are not read
}

// RowGroup opens row group k for reading the columns with the given indexes. Negative indexes are skipped.
func (f *File) RowGroup(k int, columns []int) (*RowGroup, error) {
	meta := f.meta.MetaData().RowGroup(k)
	g := &RowGroup{file: f, Rows: meta.NumRows(), columns: make([]textReader, len(columns))}
	return g, f.guard(func() (err error) {
		for at, column := range columns {
			if column < 0 || g.Rows == 0 {
				continue
			}
			if g.columns[at], err = f.openColumn(meta, column); err != nil {
				return err
			}
		}
		return nil
	})
}

// openColumn opens a column of a row group.
func (f *File) openColumn(meta *metadata.RowGroupMetaData, leaf int) (textReader, error) {
	chunk, err := meta.ColumnChunk(leaf)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errCorrupt, err)
	}
	column := f.meta.MetaData().Schema.Column(leaf)
	n := chunk.NumValues()
	isList := column.MaxRepetitionLevel() > 0
	if n < meta.NumRows() || (n > meta.NumRows() && !isList) || n/maxRowsPerByte > f.src.size {
		return nil, errRowCounts
	}
	start := chunk.DataPageOffset()
	size := chunk.TotalCompressedSize()
	if at := chunk.DictionaryPageOffset(); chunk.HasDictionaryPage() && at > 0 && at < start {
		start = at
	}
	if start < 0 || size < 0 || start > f.src.size-size {
		return nil, fmt.Errorf("%w: a column lies outside the file", errCorrupt)
	}
	pages := &pageReader{column: column.Path(), bytes: &chunkReader{src: f.src, at: start, end: start + size}, verify: f.Checksums, left: n}
	if pages.decompress, err = newDecompressor(chunk.Compression()); err != nil {
		return nil, err
	}
	c, err := newColumnReader(column, pages, f.Options)
	if err != nil {
		return nil, &dataplane.InputError{File: f.name, Column: column.Path(), Text: err.Error()}
	}
	if isList {
		return &listReader{columnReader: c, total: n}, nil
	}
	return c, nil
}

// Read sets texts[k] to the next n values of the kth column that was passed to File.RowGroup. A null becomes an empty
// string. After an error, texts must not be used.
func (g *RowGroup) Read(n int, texts [][]string) error {
	return g.file.guard(func() error {
		for k, c := range g.columns {
			texts[k] = texts[k][:0]
			if c == nil {
				continue
			}
			texts[k] = slices.Grow(texts[k], n)[:n]
			if err := c.read(texts[k]); err != nil {
				return err
			}
		}
		return nil
	})
}
