package lake

import (
	"math"
	"math/bits"
	"slices"

	"cohort/dataplane/format/parquet"
	"cohort/dataplane/support/intern"
)

// The Arrow library checks a page's estimated size after every checkRows rows, and ends the page once the estimate
// reaches pageBytes. eventFile uses the same values, so that tests can compare its files with the library's.
const (
	pageBytes = 1 << 20
	checkRows = 1 << 10
)

// dictionaryColumn encodes a string or integer column as a dictionary and pages of indices into it. The pages are
// byte-identical to the Arrow library's, but the library needs the whole column in memory and is several times slower.
//
// Rows are added in blocks, and the check method ends each block. setInt and setText skip zeros and empty strings, so
// an unused column costs no time per row.
type dictionaryColumn struct {
	isText bool
	texts  intern.Texts
	ints   intern.Ints
	known  []uint32 // known[n]-1 is the dictionary index of the string that addNumbered got with number n; 0 if none yet

	repeats *repeatFilter // if not nil, it has seen all integers of the column

	waiting   []int64  // integers that have not been looked up in the dictionary yet
	lastText  string   // the string that addRepeated got last
	lastIndex uint32   // dictionary index of lastText
	pending   []string // strings that have not been looked up yet
	indices   []uint32 // dictionary indices of the rows since the last check
	runs      parquet.RunWriter
	rows      int   // number of rows in the current page
	low, high int64 // smallest and largest integer in the current page
	buffer    []byte
	pages     []indexPage
}

// indexPage is a finished page of a dictionaryColumn.
type indexPage struct {
	compressed []byte
	size, rows int   // size is the page's uncompressed size in bytes
	low, high  int64 // the page's smallest and largest value; in a string column, their dictionary indices
}

func (c *dictionaryColumn) addInt(v int64) { c.waiting = append(c.waiting, v) }

// setInt sets the value of a row in the current block. Rows must be set in ascending order.
func (c *dictionaryColumn) setInt(row int, v int64) {
	if v != 0 {
		c.padAndAddInt(row, v)
	}
}

func (c *dictionaryColumn) padAndAddInt(row int, v int64) {
	c.pad(row)
	c.addInt(v)
}

// setText is like setInt for a string column.
func (c *dictionaryColumn) setText(row int, text string) {
	if text != "" {
		c.padAndAddText(row, text)
	}
}

func (c *dictionaryColumn) padAndAddText(row int, text string) {
	c.pad(row)
	c.addText(text)
}

// pad adds zeros or empty strings until the block has the given number of rows.
func (c *dictionaryColumn) pad(rows int) {
	for c.isText && len(c.indices)+len(c.pending) < rows {
		c.addText("")
	}
	for !c.isText && len(c.waiting) < rows {
		c.addInt(0)
	}
}

// addText adds a string, which must stay valid until the block ends.
func (c *dictionaryColumn) addText(text string) { c.pending = append(c.pending, text) }

// addRepeated adds n rows with the same string, which often equals the previous row's.
func (c *dictionaryColumn) addRepeated(text string, n int) {
	if len(c.indices) == 0 || text != c.lastText {
		c.lastText = text
		c.lastIndex, _ = c.texts.Add(text)
	}
	indices := c.indices
	for range n {
		indices = append(indices, c.lastIndex)
	}
	c.indices = indices
}

// addNumbered is like addText, for a caller that has already assigned each distinct string a small number. The number
// saves a hash lookup. A column must get all its rows from only one of addText, addRepeated and addNumbered.
func (c *dictionaryColumn) addNumbered(text string, number uint32) {
	if missing := int(number) + 1 - len(c.known); missing > 0 {
		c.known = append(c.known, make([]uint32, missing)...)
	}
	if c.known[number] == 0 {
		index, _ := c.texts.Add(text)
		c.known[number] = index + 1
	}
	c.indices = append(c.indices, c.known[number]-1)
}

// addAllNumbered calls addNumbered for each of the numbers, with its string in texts.
func (c *dictionaryColumn) addAllNumbered(texts []string, numbers []uint32) {
	for _, number := range numbers {
		if int(number) < len(c.known) && c.known[number] != 0 {
			c.indices = append(c.indices, c.known[number]-1)
		} else {
			c.addNumbered(texts[number], number)
		}
	}
}

// encodeBlock passes the current block to the run-length encoder. rows is the block's length, and must be at least 1.
func (c *dictionaryColumn) encodeBlock(rows int) {
	if len(c.indices)+len(c.waiting)+len(c.pending) > 0 {
		c.pad(rows)
	} else {
		c.pad(1) // no row was set, so add one zero value; AddRepeated below repeats it
	}
	if !c.isText {
		if c.rows == 0 {
			c.low, c.high = math.MaxInt64, math.MinInt64
		}
		c.low = min(c.low, slices.Min(c.waiting))
		c.high = max(c.high, slices.Max(c.waiting))
		c.lookUpInts()
	}
	c.indices = c.texts.AddAll(c.indices, c.pending)
	c.runs.Add(c.indices)
	c.runs.AddRepeated(c.indices[0], rows-len(c.indices))
	c.rows += rows
	c.waiting = c.waiting[:0]
	c.pending = c.pending[:0]
	c.indices = c.indices[:0]
}

// lookUpInts appends the dictionary indices of c.waiting to c.indices.
func (c *dictionaryColumn) lookUpInts() {
	if !c.repeats.isUseful() {
		c.indices = c.ints.AddAll(c.indices, c.waiting)
		return
	}
	for _, v := range c.waiting {
		if c.repeats.mayRepeat(v) {
			c.indices = append(c.indices, c.ints.Add(v))
		} else {
			c.indices = append(c.indices, c.ints.AddUnique(v))
		}
	}
}

// check ends a block with the given number of rows. It must be called after every checkRows rows, and after the last
// row. It ends the current page if the page is full or last is true.
func (c *dictionaryColumn) check(rows int, last bool) {
	if rows > 0 {
		c.encodeBlock(rows)
	}
	width := max(1, bits.Len(uint(c.entries()-1)))
	if c.rows == 0 || (!last && maxPageBytes(c.rows, width) < pageBytes) {
		return
	}
	p := indexPage{rows: c.rows, low: c.low, high: c.high}
	if c.isText {
		low, high := c.extremes()
		p.low, p.high = int64(low), int64(high)
	}
	c.buffer = c.runs.Flush(append(c.buffer[:0], byte(width)), width)
	p.compressed = compressPage(c.buffer)
	p.size = len(c.buffer)
	c.pages = append(c.pages, p)
	c.rows = 0
}

// maxPageBytes returns the Arrow library's upper bound on the size of a page whose indices have width bits.
func maxPageBytes(rows, width int) int {
	const longestRun = 64 // maximum size of a bit-packed run, in bytes per bit of width
	return 1 + (rows+7)/8*(1+width) + 1 + longestRun*width
}

// extremes returns the indices of the smallest and the largest string of the page that is being filled.
func (c *dictionaryColumn) extremes() (low, high uint32) {
	occurs := make([]uint64, (c.entries()+63)/64)
	for index := range c.runs.Values {
		occurs[index/64] |= 1 << (index % 64)
		low, high = index, index
	}
	lowest := c.texts.Text(low)
	highest := c.texts.Text(high)
	for k, word := range occurs {
		for ; word != 0; word &= word - 1 {
			index := uint32(64*k + bits.TrailingZeros64(word))
			switch text := c.texts.Text(index); {
			case text < lowest:
				low = index
				lowest = text
			case text > highest:
				high = index
				highest = text
			}
		}
	}
	return low, high
}

// entries returns how many values the dictionary has.
func (c *dictionaryColumn) entries() int { return c.texts.Len() + c.ints.Len() }

// dictionary returns the values in Parquet's plain encoding.
func (c *dictionaryColumn) dictionary() []byte {
	if c.isText {
		return c.texts.Bytes()
	}
	return c.ints.Bytes()
}

// dictionarySizeWith returns the number of bytes that a string column's dictionary will have if text is its next row.
// rows is the length of the current block so far. It looks up the pending rows early, which does not affect the pages.
func (c *dictionaryColumn) dictionarySizeWith(rows int, text string) int {
	c.pad(rows)
	c.indices = c.texts.AddAll(c.indices, c.pending)
	c.pending = c.pending[:0]
	size := len(c.texts.Bytes())
	if !c.texts.Has(text) {
		size += lengthBytes + len(text)
	}
	return size
}

// isEmpty reports whether all values are 0 or the empty string.
func (c *dictionaryColumn) isEmpty() bool {
	return c.entries() <= 1 && !slices.ContainsFunc(c.dictionary(), func(b byte) bool { return b != 0 })
}

// reset empties the column, and keeps its memory.
func (c *dictionaryColumn) reset() {
	c.texts.Reset()
	c.ints.Reset()
	clear(c.known)
	c.pages = nil
}
