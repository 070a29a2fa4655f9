package csv

import "bytes"

// skipRow discards the overlong row at the start of the buffer. A quoted field in it may span many lines. Such a field
// ends at its closing quote or, if that is missing, before a line that has as many fields as the previous row.
func (r *Reader) skipRow() error {
	in := skippedRow{Dialect: r.Dialect, atFieldStart: !r.Literal}
	for first := true; first || in.quoted; first = false {
		if !first && r.nextIsRow() {
			return ErrQuote
		}
		if !r.skipLine(&in) {
			break
		}
	}
	return ErrLong
}

// nextIsRow reports whether the next line has as many fields as the previous row.
func (r *Reader) nextIsRow() bool {
	for {
		end := bytes.IndexByte(r.buf, r.LineEnd)
		switch {
		case end >= 0:
			_, _, fault := r.scan(r.buf[:end+1], true)
			return fault == nil && r.width > 1 && len(r.spans) == r.width
		case r.failed != nil || len(r.buf) > r.maxRowBytes:
			return false
		}
		r.fill()
	}
}

// skipLine discards a line. more is false after the last line.
func (r *Reader) skipLine(in *skippedRow) (more bool) {
	for {
		if end := bytes.IndexByte(r.buf, r.LineEnd); end >= 0 {
			in.add(r.buf[:end+1])
			r.buf = r.buf[end+1:]
			return true
		}
		in.add(r.buf)
		r.buf = r.buf[:0]
		if r.failed != nil {
			return false
		}
		r.fill()
	}
}

// skippedRow tracks the quoting state of a row that is discarded in pieces.
type skippedRow struct {
	Dialect
	atFieldStart bool // the next character starts a field
	quoted       bool // inside a quoted field
	quotes       int  // number of consecutive quotes just before the next character
	slashed      bool // the next character follows a backslash
}

func (s *skippedRow) add(text []byte) {
	for _, c := range text {
		switch {
		case !s.quoted:
			s.quoted = s.atFieldStart && c == '"'
			s.atFieldStart = c == s.Separator && !s.Literal
		case c == '"' && !s.slashed:
			s.quotes++
		case s.quotes%2 == 1 && (c == s.Separator || c == s.LineEnd):
			s.quoted = false
			s.quotes = 0
			s.atFieldStart = c == s.Separator
		case s.quotes%2 == 0 || (c != ' ' && c != '\r'): // spaces and '\r' may appear between the closing quote and the end of the field
			s.quotes = 0
		}
		s.slashed = s.Backslash && c == '\\' && !s.slashed
	}
}
