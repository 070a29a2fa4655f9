package decode

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"path"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
)

// searchText passes the whole content of a file to Search.Text.
func (f *File) searchText(s *sender) error {
	rc, err := f.Open(s.ctx)
	if err != nil {
		return err
	}
	defer rc.Close() //nolint:errcheck // read only
	if f.depth > 0 {
		s.search.Text(path.Base(f.Name))
	}
	return f.readDecompressed(s.ctx, rc, func(in *bufio.Reader) error {
		switch {
		case startsWith(in, magicParquet):
			return f.decodeSpooled(s, in, f.searchParquet)
		case startsWith(in, magicZip):
			withoutColumns := &sender{ctx: s.ctx, search: s.search}
			return f.decodeSpooled(withoutColumns, in, f.decodeZip)
		}
		return f.searchLines(s, in)
	})
}

// searchLines reads a text in pieces that end between two values.
func (f *File) searchLines(s *sender, in *bufio.Reader) error {
	text := f.openText(s, in)
	for {
		piece, err := text.Peek(dataplane.MaxLine)
		isLast := errors.Is(err, io.EOF)
		if err != nil && !isLast {
			return f.textError(0, err)
		}
		if !isLast {
			piece = cutBetweenValues(piece)
		}
		isBinary := bytes.IndexByte(piece, 0) >= 0 || (len(piece) == 0 && !isLast)
		if isBinary {
			return f.fault("the file is not text in a known encoding")
		}
		for line := range bytes.Lines(piece) {
			s.searchCells(line)
		}
		if isLast {
			return nil
		}
		_, _ = text.Discard(len(piece)) // cannot fail because the bytes are buffered
	}
}

// cutBetweenValues returns the text up to its last line break. JSON may have a single line, which is cut at a quote instead.
func cutBetweenValues(text []byte) []byte {
	end := bytes.LastIndexAny(text, "\r\n")
	if end < 0 {
		end = bytes.LastIndexByte(text, '"')
	}
	return text[:end+1]
}

func (f *File) searchParquet(s *sender, c *spooled) error {
	p, err := parquet.Open(f.Name, c, c.size)
	if err != nil {
		return err
	}
	p.Options = parquet.Options{Typed: true, Binary: true, Checksums: true}
	rows := newParquetRows(p)
	for s.ctx.Err() == nil {
		row, err := rows.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		s.searchCells(row...)
	}
	return s.ctx.Err()
}
