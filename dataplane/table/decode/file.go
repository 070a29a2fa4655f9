// Package decode reads the cells of the mapped columns from files, archives and directories in every supported format.
package decode

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"cohort/dataplane"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// File is an input file, either uploaded by a client or stored in a lake. Its format and compression are detected from its
// content.
type File struct {
	Name string // used in messages and as the value of $file; Hive partition directories such as skill=7/ become columns
	// Open returns a reader at the start of the file. It is called again if a column must be reread to interpret an
	// ambiguous value such as 01/02/2024.
	Open func(ctx context.Context) (io.ReadCloser, error)
	// OpenParts, if set, opens the file for random access, so that only the needed columns of a Parquet file are read.
	OpenParts func(ctx context.Context) (Parts, error)
	Encoding  string       // character encoding of text without a byte-order mark; UTF-8 if empty
	Rules     schema.Rules // version of the parsing rules; see table.Mapper.Rules

	// FixedEncoding means that data.encoding has no effect on the file, so errors do not suggest that key.
	FixedEncoding bool

	// TrustsEncoding applies a single-byte Encoding even to a UTF-8 file, which is otherwise refused. A file that a run has
	// accepted must be read again as that run read it.
	TrustsEncoding bool

	// RawPoints keeps the scores of a wide table as points, even if the column names state the maximum points.
	RawPoints bool

	Missing  []string // see settings.Columns.Missing
	Outcomes []string // the values that data.columns.correct names, which are never missing

	// SingleTable rejects a file that may hold more than the table that its author sees: an archive with several files, or a
	// workbook with hidden rows, a filter, a hidden or zero-padded student column or data in several sheets. It also rejects IDs
	// above the header, and a table that fails idtable.Check. That error follows the last row, so the caller must read all rows
	// before it uses any. The caller must name the columns, and must not pass their positions.
	SingleTable bool

	aboveHeader [][]string // the rows above the table's header

	inspected *Table    // if set, receives the sheets of a workbook; see Inspect
	listed    *[]string // if set, receives the columns that an error should list; see Inspect

	onHeader func([]string)           // if set, receives the column names, and decoding stops; see Header
	Keys     [schema.NumFields]string // job file keys that name the columns, for messages; the default is data.columns
	names    [schema.NumFields]string // all mapped columns; set only while ColumnScanner rereads a single column
	shape    *jsonShape               // structure of a JSON file, once it is known

	isText         bool // the file is being read as text, which has an encoding
	isRecord       bool // the rows come from a table or topic, and so have no virtual columns; see BindRecords
	sequences      bool // each row holds a list of answers; see table.Mapper.Sequences
	skipsMalformed bool // Scan skips invalid rows, so that they do not affect the detected format of the times

	directory      *Directory      // set if the File represents a whole directory
	member         *member         // set if the file belongs to a directory or archive, where files that are not logs are skipped
	depth          int             // number of enclosing archives
	borrowedHeader []string        // header borrowed from a neighbouring file, if this file has none
	skipped        *[]listing.Skip // collects the skipped files of directories; may be nil
}

// Parts provides random access to an open file.
type Parts interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// LocalFile returns a File that reads from the local file system.
func LocalFile(path string) File {
	return File{Name: filepath.Base(path), Open: func(context.Context) (io.ReadCloser, error) { return os.Open(path) }}
}

// Batches decodes the files in order, and calls take with the values of the named columns. sequences is true if each
// row holds a list of answers. Batches returns the files that were skipped in directories.
func Batches(ctx context.Context, files []File, names [schema.NumFields]string, sequences bool, take func(*Batch) error) (skipped []listing.Skip, err error) {
	err = decodeAhead(ctx, names, take, func(s *sender) error {
		for _, f := range files {
			f.sequences = sequences
			f.skipped = &skipped
			if err := f.decode(s); err != nil {
				return err
			}
		}
		return nil
	})
	return skipped, explainCorruption(ctx, files, err)
}

// Scan calls visit with the values of the named columns in each row. An invalid row ends the scan with an *InputError.
func (f *File) Scan(ctx context.Context, names [schema.NumFields]string, visit func(row int64, v *schema.Values) error) error {
	visitRows := func(b *Batch) error {
		if b.Undecodable != nil {
			return b.Undecodable
		}
		var v schema.Values
		for k := range b.N {
			fault := b.Faults[k]
			if fault != nil && !f.skipsMalformed {
				return &dataplane.InputError{File: f.Name, Row: b.number(k), Column: fault.Column, Text: reword.Stored(fault.Text)}
			}
			if fault != nil || b.Left[k] != "" {
				continue
			}
			b.Values(k, &v)
			if err := visit(b.number(k), &v); err != nil {
				return err
			}
		}
		return nil
	}
	return decodeAhead(ctx, names, visitRows, f.decode)
}

// ErrEnough is returned by a callback to end a scan early.
var ErrEnough = errors.New("the caller stopped the scan early")

// errNotStored ends the scan of a column that is not stored in the file.
var errNotStored = errors.New("the column is not stored in the file")

// ColumnScanner returns a function that rereads one column of the file. mapped lists every mapped column.
func (f *File) ColumnScanner(ctx context.Context, mapped [schema.NumFields]string) schema.ColumnScan {
	again := *f
	again.names = mapped
	return func(name string, visit func(string) bool) error {
		if schema.IsBuiltIn(name) {
			return errNotStored
		}
		var names [schema.NumFields]string
		names[schema.FieldTime] = name // every column is reread as this field, whichever field it is mapped to
		scan := again
		scan.skipsMalformed = name == mapped[schema.FieldTime] && !again.Rules.Before(schema.ColumnRules)
		err := scan.Scan(ctx, names, func(_ int64, v *schema.Values) error {
			if !visit(v[schema.FieldTime]) {
				return ErrEnough
			}
			return nil
		})
		if errors.Is(err, ErrEnough) {
			return nil
		}
		return err
	}
}

// decode opens the file, detects its compression and format, and sends its rows. A Parquet file is read by random
// access if f.OpenParts is set. A directory sends the rows of all its logs.
func (f *File) decode(s *sender) error {
	if f.directory != nil {
		return f.decodeDirectory(s)
	}
	if f.OpenParts != nil {
		if isParquet, err := f.decodeParts(s); isParquet || err != nil {
			return err
		}
	}
	rc, err := f.Open(s.ctx)
	if err != nil {
		return err
	}
	defer rc.Close() //nolint:errcheck // read only
	err = f.readDecompressed(s.ctx, rc, func(in *bufio.Reader) error { return f.decodeFormat(s, in) })
	return explainResult(s.ctx, rc, err)
}

// decodeParts opens the file for random access, and sends its rows if it is a Parquet file.
func (f *File) decodeParts(s *sender) (isParquet bool, err error) {
	parts, err := f.OpenParts(s.ctx)
	if err != nil {
		return false, err
	}
	defer parts.Close() //nolint:errcheck // read only

	if f.Open != nil { // the file can also be read as a stream, so it may have another format
		magic := make([]byte, min(parts.Size(), int64(len(magicParquet))))
		if _, err := parts.ReadAt(magic, 0); err != nil && !errors.Is(err, io.EOF) {
			return false, explainResult(s.ctx, parts, err)
		}
		if string(magic) != magicParquet && string(magic) != magicEncryptedParquet {
			return false, nil
		}
	}
	err = f.decodeParquet(s, parts, parts.Size())
	return true, explainResult(s.ctx, parts, err)
}

// explainResult lets an open file replace the error of a read, if the file has an Explain method. Explain is called
// even if err is nil, so that it can report, for example, that the file changed during the read.
func explainResult(ctx context.Context, open any, err error) error {
	type explainer interface {
		Explain(ctx context.Context, err error) error
	}
	if e, ok := open.(explainer); ok {
		return e.Explain(ctx, err)
	}
	return err
}

// readAhead is the size of buffers for reading files.
const readAhead = 64 << 10

// decodeFormat sends the rows of a file that is not compressed.
func (f *File) decodeFormat(s *sender, in *bufio.Reader) error {
	switch {
	case f.Rules.Before(schema.FormRules):
		return f.decodeText(s, in)
	case startsWith(in, magicParquet):
		return f.decodeSpooled(s, in, f.decodeSpooledParquet)
	case startsWith(in, magicZip):
		return f.decodeSpooled(s, in, f.decodeZip)
	case startsWith(in, magicOldExcel):
		return f.fault("the file is an old Excel workbook or is password-protected: save it as .xlsx or CSV")
	}
	return f.decodeText(s, in)
}

// startsWith reports whether the next bytes equal magic. Format detection uses it instead of keeping the result of
// Peek, which is only valid until the next read.
func startsWith(in *bufio.Reader, magic string) bool {
	head, _ := in.Peek(len(magic)) // any error recurs when the file is read
	return string(head) == magic
}

// Magic numbers of file formats.
const (
	magicParquet          = "PAR1"
	magicEncryptedParquet = "PARE"
	magicZip              = "PK\x03\x04"
	magicUTF16LE          = "\xff\xfe"
	magicUTF16BE          = "\xfe\xff"
	magicOldExcel         = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"
)

// fault returns an *InputError that concerns the whole file.
func (f *File) fault(format string, args ...any) error {
	return &dataplane.InputError{File: f.Name, Text: fmt.Sprintf(format, args...)}
}
