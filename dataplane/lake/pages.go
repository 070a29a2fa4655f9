package lake

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v17/parquet/file"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
	"cohort/dataplane/support/intern"
)

// columnReader decodes the pages of a column without nulls. Strings point into their page and are not copied. It panics
// if a page is shorter than declared, or if an index is outside the dictionary.
type columnReader struct {
	pages file.PageReader
	name  string
	kind  dataplane.Kind

	dictionary plainValues
	plain      plainValues   // the current page's values, if it is plain-encoded
	runs       *parquet.Runs // the current page's indices; nil if it is plain-encoded
	next, rows int           // next row and number of rows in the current page

	// The rows that decode read last are the values at these indices in from.
	from    *plainValues
	indices []uint32

	numbers []int32 // see numberIn
}

// plainValues are values in Parquet's plain encoding.
type plainValues struct {
	data   []byte
	starts []uint32 // offset in data of each string's length prefix, followed by the end offset of the last string
}

// lengthBytes is the size of a string's length prefix.
const lengthBytes = 4

func (r *columnReader) plainValuesOf(p file.Page) plainValues {
	v := plainValues{data: slices.Clip(p.Data())}
	if r.kind == dataplane.KindText {
		v.starts = make([]uint32, 1, min(int(p.NumValues()), len(v.data)/lengthBytes)+1)
		for rest := v.data; len(v.starts) <= int(p.NumValues()); {
			rest = rest[lengthBytes+int(binary.LittleEndian.Uint32(rest)):]
			v.starts = append(v.starts, uint32(len(v.data)-len(rest)))
		}
	}
	return v
}

// nextPage advances to the next page that has rows.
func (r *columnReader) nextPage() error {
	const plain, widest = 0, 32 // plain is Parquet's code for plain encoding; widest is the maximum bit width of an index
	for r.pages.Next() {
		p := r.pages.Page()
		if _, is := p.(*file.DictionaryPage); is {
			r.dictionary = r.plainValuesOf(p)
			r.numbers = nil
			continue
		}
		r.next = 0
		r.rows = int(p.NumValues())
		r.runs = nil
		switch data := p.Data(); {
		case r.rows == 0:
			continue
		case p.Encoding() == plain:
			r.plain = r.plainValuesOf(p)
		case r.dictionary.data == nil || data[0] > widest:
			return errors.New("a page has an unknown encoding")
		default:
			r.runs = parquet.NewRuns(data[1:], int(data[0]))
		}
		return nil
	}
	return errors.Join(errors.New("the column has too few values"), r.pages.Err())
}

// available returns how many rows decode can read at once. It must be called only if the column has more rows.
func (r *columnReader) available() (int, error) {
	if r.next == r.rows {
		if err := r.nextPage(); err != nil {
			return 0, fmt.Errorf("%w: Parquet: column %s: %w", ErrCorrupt, r.name, err)
		}
	}
	return r.rows - r.next, nil
}

// decode reads the next n rows into r.from and r.indices.
func (r *columnReader) decode(n int) error {
	r.from = &r.dictionary
	r.indices = resized(r.indices, n)
	if r.runs == nil {
		r.from = &r.plain
		for k := range r.indices {
			r.indices[k] = uint32(r.next + k)
		}
	} else if err := r.runs.Read(r.indices); err != nil {
		return fmt.Errorf("%w: Parquet: column %s: %w", ErrCorrupt, r.name, err)
	}
	r.next += n
	return nil
}

// text returns the string in one of the rows that decode read. No copy is needed, because every page has its own buffer.
func (r *columnReader) text(row int) string {
	k := int(r.indices[row])
	text := r.from.data[r.from.starts[k]+lengthBytes : r.from.starts[k+1]]
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// int is like text for a column of integers.
func (r *columnReader) int(row int) int64 {
	return int64(binary.LittleEndian.Uint64(r.from.data[8*int(r.indices[row]):]))
}

// bit is like text for a Boolean column. It returns 0 or 1.
func (r *columnReader) bit(row int) uint8 {
	k := r.indices[row]
	return r.from.data[k/8] >> (k % 8) & 1
}

// numberIn sets numbers[k] to the number that names assigns to the string in row from+k. It looks up each dictionary
// entry only once, so the page must be dictionary-encoded, and names must be the same in all calls.
func (r *columnReader) numberIn(names *intern.Texts, numbers []int32, from int) {
	if r.numbers == nil {
		r.numbers = make([]int32, len(r.dictionary.starts)) // each number plus one; 0 if it is not known yet
	}
	for k, index := range r.indices[from:][:len(numbers)] {
		if r.numbers[index] == 0 {
			number, _ := names.Add(r.text(from + k))
			r.numbers[index] = int32(number) + 1
		}
		numbers[k] = r.numbers[index] - 1
	}
}

// read replaces the values of c with the column's next n values.
func (r *columnReader) read(n int, c *dataplane.Column) error {
	c.Texts = c.Texts[:0]
	c.Ints = c.Ints[:0]
	c.Floats = c.Floats[:0]
	for n > 0 {
		count, err := r.available()
		if err == nil {
			err = r.decode(min(n, count))
		}
		if err != nil {
			return err
		}
		r.appendTo(c)
		n -= len(r.indices)
	}
	return nil
}

// appendTo appends the rows that decode read to c.
func (r *columnReader) appendTo(c *dataplane.Column) {
	switch c.Kind {
	case dataplane.KindText:
		c.Texts = slices.Grow(c.Texts, len(r.indices))
		for row := range r.indices {
			c.Texts = append(c.Texts, r.text(row))
		}
	case dataplane.KindInt:
		c.Ints = slices.Grow(c.Ints, len(r.indices))
		for row := range r.indices {
			c.Ints = append(c.Ints, r.int(row))
		}
	case dataplane.KindFloat:
		c.Floats = slices.Grow(c.Floats, len(r.indices))
		for row := range r.indices {
			c.Floats = append(c.Floats, math.Float64frombits(uint64(r.int(row))))
		}
	case kindBool:
		for row := range r.indices {
			c.Ints = append(c.Ints, int64(r.bit(row)))
		}
	}
}
