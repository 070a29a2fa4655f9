package excel

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
)

// maxMerges is the maximum number of vertically merged ranges in a sheet. At this limit, the ranges take 48 MiB of
// memory.
const maxMerges = 4 << 20

// Merged is a merged cell that begins in an earlier row and extends into the current row.
type Merged struct {
	Column   int // leftmost column of the range, 0-based
	FirstRow int // the row that stores the text, 1-based
	Text     string

	lastRow int
}

// mergeRange holds the leftmost column (0-based) and the rows (1-based) of a merged range.
type mergeRange struct{ column, firstRow, lastRow int32 }

// merges tracks the merged ranges of a sheet while its rows are read.
type merges struct {
	pending []mergeRange // ranges that begin in later rows, sorted by first row
	open    []Merged     // ranges that include the current row
}

// Merged returns the merged cells that extend from earlier rows into the row that Next returned last. A sheet stores
// their text only in the first row. A caller that uses Merged must call it once after every successful call of Next.
func (r *Rows) Merged() ([]Merged, error) {
	s := r.sheet
	if s.merges == nil {
		ranges, err := s.book.readMerges(s.name)
		if err != nil {
			return nil, err
		}
		s.merges = &merges{pending: ranges}
	}
	if r.at < s.row {
		return s.merges.advance(r.at, nil)
	}
	return s.merges.advance(r.at, s.cells)
}

// advance moves to the next row, and returns the ranges that extend into it.
func (m *merges) advance(row int, cells []string) ([]Merged, error) {
	m.open = slices.DeleteFunc(m.open, func(c Merged) bool { return c.lastRow < row })
	above := slices.Clone(m.open)
	for ; len(m.pending) > 0 && int(m.pending[0].firstRow) <= row; m.pending = m.pending[1:] {
		if next := m.pending[0]; int(next.column) < len(cells) && cells[next.column] != "" {
			m.open = append(m.open, Merged{Column: int(next.column), FirstRow: row, Text: cells[next.column], lastRow: int(next.lastRow)})
		}
	}
	size := 0
	for _, c := range m.open {
		size += len(c.Text)
	}
	switch {
	case len(m.open) > maxColumns:
		return nil, corruptf("merged cells overlap in row %d", row)
	case size > maxRowBytes:
		return nil, errTooLarge
	}
	return above, nil
}

// mergeTag matches a tag such as <mergeCell ref="A2:A5"/>, without its "<".
var mergeTag = regexp.MustCompile(`^(?:\w+:)?mergeCell\s[^>]*\bref\s*=\s*["']\$?([A-Za-z]+)\$?(\d+):\$?[A-Za-z]+\$?(\d+)["']`)

// readMerges returns the merged ranges of a sheet that span several rows, sorted by first row. The file lists them
// after the rows, so they need a separate pass. That pass only splits the text at "<", which is much faster than
// parsing XML.
func (b *workbook) readMerges(name string) ([]mergeRange, error) {
	p, err := b.open(name, maxRowBytes)
	if err != nil {
		return nil, err
	}
	defer p.Close() //nolint:errcheck // read only
	var ranges []mergeRange
	for in := bufio.NewReader(p.input.Reader); len(ranges) <= maxMerges; {
		tag, err := in.ReadSlice('<')
		if r, ok := parseMerge(tag); ok {
			ranges = append(ranges, r)
		}
		if errors.Is(err, io.EOF) {
			slices.SortStableFunc(ranges, func(a, b mergeRange) int { return cmp.Compare(a.firstRow, b.firstRow) })
			return ranges, nil
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, p.explain(err)
		}
	}
	return nil, errTooLarge
}

// parseMerge returns the range of a mergeCell tag. ok is false for other tags, and for ranges within one row.
func parseMerge(tag []byte) (r mergeRange, ok bool) {
	if !bytes.Contains(tag, []byte("mergeCell")) {
		return r, false
	}
	parts := mergeTag.FindSubmatch(tag)
	if parts == nil {
		return r, false
	}
	first, _ := strconv.ParseInt(string(parts[2]), 10, 32) //nolint:errcheck // the pattern guarantees digits; an overflow gives a number beyond the last row
	last, _ := strconv.ParseInt(string(parts[3]), 10, 32)  //nolint:errcheck // as above
	return mergeRange{int32(columnNumber(string(parts[1])) - 1), int32(first), int32(last)}, 0 < first && first < last
}
