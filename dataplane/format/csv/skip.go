package csv

import "bytes"

// skipRow drops the row that begins the buffer, which is too long. A quoted field of it may go on over many lines. It
// ends with its closing quote or, if that is missing, before a line that has as many fields as the rows before.
func (r *Reader) skipRow() error {
	in := skipped{Dialect: r.Dialect, begins: !r.Literal}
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

// nextIsRow reports whether the next line has as many fields as the rows before.
func (r *Reader) nextIsRow() bool {
	for {
		end := bytes.IndexByte(r.buf, r.LineEnd)
		switch {
		case end >= 0:
			_, _, fault := r.scan(r.buf[:end+1], true)
			return fault == nil && r.width > 1 && len(r.spans) == r.width
		case r.failed != nil || len(r.buf) > r.longest:
			return false
		}
		r.fill()
	}
}

// skipLine drops a line. more is false after the last one.
func (r *Reader) skipLine(in *skipped) (more bool) {
	for {
		if end := bytes.IndexByte(r.buf, r.LineEnd); end >= 0 {
			in.add(r.buf[:end+1])
			r.buf = r.buf[end+1:]
			return true
		}
		in.add(r.buf)
		if r.buf = r.buf[:0]; r.failed != nil {
			return false
		}
		r.fill()
	}
}

// skipped follows the quotes of a row that is dropped piece by piece.
type skipped struct {
	Dialect
	begins  bool // the next character is the first of a field
	quoted  bool // the row is inside a quoted field
	quotes  int  // quotes that follow each other before the next character
	slashed bool // the next character comes after a backslash
}

func (s *skipped) add(text []byte) {
	for _, c := range text {
		switch {
		case !s.quoted:
			s.quoted = s.begins && c == '"'
			s.begins = c == s.Separator && !s.Literal
		case c == '"' && !s.slashed:
			s.quotes++
		case s.quotes%2 == 1 && (c == s.Separator || c == s.LineEnd):
			s.quoted, s.quotes, s.begins = false, 0, c == s.Separator
		case s.quotes%2 == 0 || c != ' ' && c != '\r': // these may stand between the quote and the end of the field
			s.quotes = 0
		}
		s.slashed = s.Backslash && c == '\\' && !s.slashed
	}
}
