// Package csv reads CSV and other delimited text. It detects and supports the dialects and
// character encodings that spreadsheets, databases and data frame libraries write.
//
// The standard library's encoding/csv reads only one dialect: it does not support backslash
// escapes, fails on a quote inside an unquoted field, and allocates a string for each row. This
// package returns fields as slices of the reader's buffer.
package csv

import (
	"bytes"
	"errors"
	"io"
)

// Dialect says how text is divided into rows and fields.
type Dialect struct {
	Separator byte
	LineEnd   byte // '\n', or '\r' in files of old spreadsheets
	// Literal means that quotes are ordinary characters, as in exports of databases.
	Literal bool
	// Backslash means that \" is a quote inside a quoted field, as Spark writes it. Where it is not set, a field is
	// still read so that can be read in no other way.
	Backslash bool
}

// Standard is the dialect of RFC 4180.
func Standard() Dialect { return Dialect{Separator: ',', LineEnd: '\n'} }

// Errors of Reader.Next. After ErrQuote and ErrLong the next row can be read.
var (
	ErrQuote = errors.New("a quote is not closed, or stands inside a quoted field")
	ErrLong  = errors.New("the row is too long")
	ErrNUL   = errors.New("a NUL byte: this is no text file")
)

// Reader divides text into rows. It is for one goroutine. How a row is written never changes how later ones are read.
type Reader struct {
	Dialect
	in      io.Reader
	longest int // bytes of a row

	store  []byte // memory of buf
	buf    []byte // what has been read and not returned yet
	failed error  // why no more can be read
	spans  []span
	fields [][]byte
	row    int64
	width  int // number of fields of the last row that was read

	backslashed, doubled int // escapes of either kind that were read
}

// span is a field in the buffer, without its quotes.
type span struct {
	from, to  int
	escaped   bool // contains escapes
	backslash bool // of which some are backslashes
}

// NewReader returns a Reader of text in UTF-8. Rows of more than longest bytes are an error.
func NewReader(in io.Reader, d Dialect, longest int) *Reader {
	return &Reader{Dialect: d, in: in, longest: longest}
}

// Row returns the number of the row that Next returned last, from 1 on. Empty lines have no number.
func (r *Reader) Row() int64 { return r.row }

// Next returns the fields of the next row. They are valid until the next call. The error is io.EOF
// after the last row.
func (r *Reader) Next() ([][]byte, error) {
	for {
		if r.cutPlain() {
			return r.fields, nil
		}
		last := errors.Is(r.failed, io.EOF)
		size, whole, fault := r.scan(r.buf, last)
		row := r.buf[:size]
		r.buf = r.buf[size:]
		switch {
		case whole && size == 0: // nothing is left
			return nil, r.failed
		case whole && len(r.spans) == 0 && fault == nil: // an empty line
		case whole:
			r.row++
			if fault == nil && size > r.longest {
				fault = ErrLong
			}
			if fault != nil {
				return nil, fault
			}
			r.width = len(r.spans)
			return r.cut(row), nil
		case r.failed != nil:
			r.row++
			return nil, r.failed
		case len(r.buf) > r.longest:
			r.row++
			return nil, r.skipRow()
		default:
			r.fill()
		}
	}
}

// readBytes is how many bytes are read at a time, unless a row is longer.
const readBytes = 64 << 10

// fill reads more bytes.
func (r *Reader) fill() {
	if len(r.buf) > len(r.store)/2 || r.store == nil {
		r.store = make([]byte, max(readBytes, 2*len(r.store)))
	}
	have := copy(r.store, r.buf)
	n, err := r.in.Read(r.store[have:])
	if at := bytes.IndexByte(r.store[have:have+n], 0); at >= 0 {
		n, err = at, ErrNUL
	}
	r.buf, r.failed = r.store[:have+n], err
}

// scan finds the end of the row that begins data, and the spans of its fields. whole is false if
// more bytes are needed. An empty line has no spans. After a fault, size is that of the first line.
func (r *Reader) scan(data []byte, last bool) (size int, whole bool, fault error) {
	r.spans = r.spans[:0]
	for at := 0; ; at++ {
		s, end := span{from: at}, at
		opens := at < len(data) && data[at] == '"' && !r.Literal
		quoted := opens
		if opens {
			found := closed
			if s, found = r.closingQuote(data, at+1, last); r.Separator == '\t' {
				quoted, found = r.checkTabbed(data, s, found, last)
			}
			if quoted && found != closed {
				return r.badQuote(data, found, last)
			}
			end = r.afterQuote(data, s.to+1)
		}
		if !quoted {
			for end = at; end < len(data) && data[end] != r.Separator && data[end] != r.LineEnd; {
				end++
			}
			s = span{from: at, to: r.withoutReturn(data, at, end)}
			if opens {
				s = withoutQuotes(data, s)
			}
		}
		r.spans = append(r.spans, s)
		if end >= len(data) && !last {
			return 0, false, nil
		}
		if end < len(data) && data[end] == r.Separator {
			at = end
			continue
		}
		if s := r.spans[0]; len(r.spans) == 1 && s.from == s.to && !quoted {
			r.spans = r.spans[:0]
		}
		return min(end+1, len(data)), true, nil
	}
}

// withoutReturn returns the end of a plain field without the carriage return before a line's end.
func (r *Reader) withoutReturn(data []byte, from, end int) int {
	atEnd := end == len(data) || data[end] == r.LineEnd
	if atEnd && end > from && data[end-1] == '\r' {
		return end - 1
	}
	return end
}

// quote says what became of a field that begins with a quote.
type quote int

const (
	closed quote = iota
	open         // the data end before the closing quote
	wrong        // text follows the closing quote
)

// closingQuote returns the field that begins at from, after its first quote.
func (r *Reader) closingQuote(data []byte, from int, last bool) (span, quote) {
	s := span{from: from, to: from, backslash: r.Backslash}
	for ; ; s.to++ {
		next := bytes.IndexByte(data[s.to:], '"')
		if next < 0 {
			return s, open
		}
		s.to += next
		slashed := (s.to-len(bytes.TrimRight(data[from:s.to], `\`))-from)%2 == 1
		after := r.afterQuote(data, s.to+1)
		switch {
		case slashed && s.backslash:
			s.escaped = true
		case s.to+1 < len(data) && data[s.to+1] == '"':
			s.escaped = true
			s.to++
		case after == len(data) && !last:
			return s, open
		case after == len(data), data[after] == r.Separator, data[after] == r.LineEnd:
			s.escaped = s.escaped || bytes.Contains(data[s.from:s.to], []byte("\r\n"))
			return s, closed
		case slashed:
			s.backslash, s.escaped = true, true
		default:
			return s, wrong
		}
	}
}

// afterQuote skips spaces and the carriage return between a closing quote and the field's end.
func (r *Reader) afterQuote(data []byte, at int) int {
	for at < len(data) && (data[at] == ' ' || data[at] == '\r') && data[at] != r.LineEnd && data[at] != r.Separator {
		at++
	}
	return at
}

// badQuote decides what becomes of a row with a quote that does not enclose a field.
func (r *Reader) badQuote(data []byte, found quote, last bool) (size int, whole bool, fault error) {
	end := bytes.IndexByte(data, r.LineEnd)
	if !last && (found == open || end < 0) {
		return 0, false, nil // the closing quote, or the end of the line, may come yet
	}
	if end < 0 {
		end = len(data) - 1
	}
	return end + 1, true, ErrQuote
}

// cut returns the fields of a row, without escapes.
func (r *Reader) cut(row []byte) [][]byte {
	r.fields = r.fields[:0]
	for _, s := range r.spans {
		field := row[s.from:s.to:s.to]
		if s.escaped {
			field = r.unescape(field, s.backslash)
		}
		r.fields = append(r.fields, field)
	}
	return r.fields
}

// unescape removes the escapes of quotes in place. A line break inside a field becomes "\n".
func (r *Reader) unescape(field []byte, backslash bool) []byte {
	out := field[:0]
	for at := 0; at < len(field); at++ {
		next := byte(0)
		if at+1 < len(field) {
			next = field[at+1]
		}
		switch c := field[at]; {
		case c == '"' && next == '"':
			r.doubled++
			at++
		case backslash && c == '\\' && (next == '"' || next == '\\'):
			r.backslashed++
			at++
		case c == '\r' && next == '\n':
			at++
		}
		out = append(out, field[at])
	}
	return out
}
