package csv

import "bytes"

// In text separated by tabs, quotes enclose a field in what spreadsheets and data frames write, and are ordinary
// characters in exports of databases. Each field is decided on its own, so that an odd one changes no other.

// checkTabbed reports whether the quote that begins a field encloses it. found says what has become of the field,
// which s is if it is enclosed. data begin with its row.
func (r *Reader) checkTabbed(data []byte, s span, found quote, last bool) (quoted bool, now quote) {
	if found == wrong {
		return false, closed
	}
	if found == closed && bytes.IndexByte(data[s.from:s.to], r.LineEnd) < 0 {
		return true, closed
	}
	rows, known := r.beginsTwoRows(data, last)
	switch {
	case !known:
		return true, open // more bytes are needed
	case rows, found == open && last:
		return false, closed
	}
	return true, found
}

// beginsTwoRows reports whether each of the first two lines has as many fields as the row before, so that no field
// goes on from one to the other. known is false if more bytes are needed to tell.
func (r *Reader) beginsTwoRows(data []byte, last bool) (yes, known bool) {
	for range 2 {
		end := bytes.IndexByte(data, r.LineEnd)
		if end < 0 && !last {
			return false, false
		}
		if end < 0 {
			end = len(data)
		}
		if !r.isRow(data[:end]) {
			return false, true
		}
		data = data[min(end+1, len(data)):]
	}
	return true, true
}

// isRow reports whether a line has as many fields as the row before, if quotes mean nothing.
func (r *Reader) isRow(line []byte) bool {
	return r.width > 1 && bytes.Count(line, []byte{r.Separator})+1 == r.width
}

// withoutQuotes returns a field without the quotes around it, inside which others stand: "a 15" screen".
func withoutQuotes(data []byte, s span) span {
	if s.to-s.from > 1 && data[s.to-1] == '"' {
		return span{from: s.from + 1, to: s.to - 1}
	}
	return s
}
