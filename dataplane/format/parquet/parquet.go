// Package parquet reads the columns of Parquet files as strings, regardless of which program wrote
// the files.
package parquet

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet/file"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// The Parquet library is used for footers and most codecs. This package reads pages itself, because the library ignores
// their checksums and rejects empty pages. It also decodes the values itself, because the library's readers loop
// forever on some corrupt pages and repeat old values on others. They also allocate a string for every value, even if
// the page's dictionary has only a few entries.

// Options control how values are read.
type Options struct {
	// Typed preserves information that only the column types carry. A timestamp that is not adjusted to UTC is
	// formatted without a zone, and a float that is too large to be an exact integer is formatted with an exponent.
	Typed bool
	// Binary converts untyped bytes that are not text to hexadecimal.
	Binary bool
	// Checksums verifies the CRC of each page that has one.
	Checksums bool
}

// File is an open Parquet file. It is not safe for concurrent use. Its methods return an *InputError, except when
// reading the underlying content fails.
type File struct {
	Options // set before opening the first row group

	name string // the file's name, for error messages
	src  *rangeReader
	meta *file.Reader
}

// Open reads the footer of a file.
func Open(name string, content io.ReaderAt, size int64) (*File, error) {
	f := &File{name: name, src: &rangeReader{content: content, size: size}}
	return f, f.guard(func() error {
		if err := f.checkMagic(); err != nil {
			return err
		}
		if err := f.readFooter(); err != nil {
			return err
		}
		return f.checkRows()
	})
}

// guard calls do, converts a panic to an error, and adds the file's name to the error. If a read of the underlying file
// failed, guard returns the read error instead, because that is the root cause.
func (f *File) guard(do func() error) error {
	err := recoverPanic(do)
	var input *dataplane.InputError
	var known *dataplane.Outage
	switch {
	case err == nil:
		return nil
	case errors.As(f.src.err, &input), errors.As(f.src.err, &known):
		return f.src.err
	case f.src.err != nil:
		return fmt.Errorf("read %s: %w", f.name, f.src.err)
	case errors.As(err, &input):
		return err
	}
	return &dataplane.InputError{File: f.name, Text: value.OneLine(err.Error())}
}

// recoverPanic calls do and turns a panic into an error. The library panics on some malformed files.
func recoverPanic(do func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errCorrupt, p)
		}
	}()
	return do()
}

var (
	errCorrupt   = errors.New("the Parquet file is corrupt")
	errRowCounts = fmt.Errorf("%w: its row counts are inconsistent", errCorrupt)
)

// checkMagic returns an error unless the file ends in Parquet's magic bytes. The error says whether
// the file is incomplete, encrypted, or not a Parquet file.
func (f *File) checkMagic() error {
	const magic = "PAR1"
	var first, last [len(magic)]byte
	if f.src.size < int64(len(first)+len(last)) {
		return errors.New("the file is too short to be a Parquet file; it may be only partly written")
	}
	if _, err := f.src.ReadAt(last[:], f.src.size-int64(len(last))); err != nil {
		return err
	}
	switch string(last[:]) {
	case magic:
		return nil
	case "PARE":
		return errors.New("the Parquet file is encrypted")
	}
	if _, err := f.src.ReadAt(first[:], 0); err != nil {
		return err
	}
	if string(first[:]) != magic {
		return errors.New("the file is not a Parquet file")
	}
	return errors.New("the file has no Parquet footer; it may be only partly written")
}

// maxRowsPerByte limits the row count relative to the file size, because a corrupt footer may claim any count. The
// limit is high because a page of equal values takes only a few bytes.
const maxRowsPerByte = 4 << 10

// checkRows checks that the row counts in the footer agree with one another and with the file's
// size.
func (f *File) checkRows() error {
	left := f.meta.NumRows()
	if left < 0 || left/maxRowsPerByte > f.src.size {
		return errRowCounts
	}
	for k := range f.meta.NumRowGroups() {
		rows := f.meta.MetaData().RowGroup(k).NumRows()
		if rows < 0 || rows > left {
			return errRowCounts
		}
		left -= rows
	}
	if left != 0 {
		return errRowCounts
	}
	return nil
}

// Columns returns the paths of all columns. Fields of structs have dotted paths.
func (f *File) Columns() []string {
	all := f.meta.MetaData().Schema
	names := make([]string, all.NumColumns())
	for k := range names {
		names[k] = value.Name(all.Column(k).Path())
	}
	return names
}

// ListDepth returns the number of lists that enclose the values of a column.
func (f *File) ListDepth(column int) int {
	return int(f.meta.MetaData().Schema.Column(column).MaxRepetitionLevel())
}

// HasFieldIDs reports whether the writer has numbered the columns, as table formats do.
func (f *File) HasFieldIDs() bool {
	root := f.meta.MetaData().Schema.Root()
	return root.NumFields() > 0 && root.Field(0).FieldID() > 0
}

// HasMetadata reports whether the footer's key-value metadata has a key.
func (f *File) HasMetadata(key string) bool {
	return f.meta.MetaData().KeyValueMetadata().FindValue(key) != nil
}

// RowGroups returns the number of row groups.
func (f *File) RowGroups() int { return f.meta.NumRowGroups() }
