package lake

import (
	"math/bits"
	"slices"

	"cohort/dataplane/format/parquet"
	"cohort/dataplane/support/intern"
)

// The Arrow library ends a page if it may have pageBytes, and looks at that after every checkRows rows. This must stay so, since
// other pages would give another dataset ID.
const (
	pageBytes = 1 << 20
	checkRows = 1 << 10
)

// dictionaryColumn encodes a column of texts or of integers as a dictionary and pages of indices into it. The pages have the same
// bytes as those of the Arrow library, which needs the whole column in memory and several times as long.
type dictionaryColumn struct {
	isText bool
	texts  intern.Texts
	ints   intern.Ints
	known  []uint32 // index plus one, by a number that the caller has for a text; 0: not known yet

	lastText string
	waiting  []int64  // integers that are not looked up yet
	indices  []uint32 // of the rows since the last check
	runs     parquet.RunWriter
	rows     int // of the page that is being filled
	buffer   []byte
	pages    []indexPage
}

// indexPage is a finished page of a dictionaryColumn.
type indexPage struct {
	compressed []byte
	size, rows int    // size: of the page before compression
	low, high  uint32 // indices of its smallest and largest value
}

func (c *dictionaryColumn) addInt(v int64) { c.waiting = append(c.waiting, v) }

func (c *dictionaryColumn) addText(text string) {
	if n := len(c.indices); n > 0 && text == c.lastText {
		c.indices = append(c.indices, c.indices[n-1])
		return
	}
	index, _ := c.texts.Add(text)
	c.indices, c.lastText = append(c.indices, index), text
}

// addNumbered adds a text for which the caller has a small number. A column takes either all of its texts in this way, or none.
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

// check must be called after every checkRows rows, and after the last one. It ends the page if that is full or the last.
func (c *dictionaryColumn) check(last bool) {
	for k, v := range c.waiting { // in a loop of their own, the misses of the cache overlap
		if k > 0 && v == c.waiting[k-1] {
			c.indices = append(c.indices, c.indices[k-1])
		} else {
			c.indices = append(c.indices, c.ints.Add(v))
		}
	}
	c.runs.Add(c.indices)
	c.rows += len(c.indices)
	c.waiting, c.indices = c.waiting[:0], c.indices[:0]
	width := max(1, bits.Len(uint(c.entries()-1)))
	if c.rows == 0 || !last && mostPageBytes(c.rows, width) < pageBytes {
		return
	}
	p := indexPage{rows: c.rows}
	p.low, p.high = c.extremes()
	c.buffer = c.runs.Flush(append(c.buffer[:0], byte(width)), width)
	p.compressed, p.size = compressPage(c.buffer), len(c.buffer)
	c.pages, c.rows = append(c.pages, p), 0
}

// mostPageBytes returns the library's bound of the size of a page with indices of width bits.
func mostPageBytes(rows, width int) int {
	const longestRun = 64 // bytes for each bit of the width
	return 1 + (rows+7)/8*(1+width) + 1 + longestRun*width
}

// extremes returns the indices of the smallest and the largest value of the page that is being filled.
func (c *dictionaryColumn) extremes() (low, high uint32) {
	occurs := make([]uint64, (c.entries()+63)/64)
	for index := range c.runs.Values {
		occurs[index/64] |= 1 << (index % 64)
		low, high = index, index
	}
	for k, word := range occurs {
		for ; word != 0; word &= word - 1 {
			switch index := uint32(64*k + bits.TrailingZeros64(word)); {
			case c.less(index, low):
				low = index
			case c.less(high, index):
				high = index
			}
		}
	}
	return low, high
}

func (c *dictionaryColumn) less(a, b uint32) bool {
	if c.isText {
		return c.texts.Text(a) < c.texts.Text(b)
	}
	return c.ints.Int(a) < c.ints.Int(b)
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

// isEmpty reports whether all values are 0, or the empty text.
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
