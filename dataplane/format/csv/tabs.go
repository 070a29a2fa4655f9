package csv

import "bytes"

// In tab-separated text, spreadsheets and data frames use quotes to enclose fields, but database exports treat them as
// ordinary characters. The reader decides for each field separately, so that one unusual field does not affect the
// others.

// checkQuotedTabField handles a tab-separated field that starts with a quote. It reports whether the field is really
// quoted, and returns the corrected value of found. s and found are the results of closingQuote, and data begins at the
// start of the row.
func (r *Reader) checkQuotedTabField(data []byte, s span, found quote, last bool) (quoted bool, result quote) {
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

// beginsTwoRows reports whether each of the first two lines has as many fields as the previous row, which means that no
// field spans both lines. known is false if more bytes are needed to decide.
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

// isRow reports whether a line has as many fields as the previous row when quotes are ignored.
func (r *Reader) isRow(line []byte) bool {
	return r.width > 1 && bytes.Count(line, []byte{r.Separator})+1 == r.width
}

// withoutQuotes strips the outer quotes from a field that contains unescaped quotes, such as "a 15" screen".
func withoutQuotes(data []byte, s span) span {
	if s.to-s.from > 1 && data[s.to-1] == '"' {
		return span{from: s.from + 1, to: s.to - 1}
	}
	return s
}
