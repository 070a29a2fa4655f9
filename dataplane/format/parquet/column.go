package parquet

import (
	"fmt"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// columnReader decodes the values of a column as strings, page by page. A null becomes an empty string.
type columnReader struct {
	pages    *pageReader
	text     valueText
	bools    bool
	maxLevel uint32     // definition level of a non-null value
	left     int        // number of rows left in the current page
	levels   *Runs      // definition levels; nil if the column has no nulls
	values   textReader // values of the current page
	dict     []string   // dictionary of the column chunk
	level    []uint32   // buffer for readRows

	isList      bool
	repetitions *Runs // repetition levels of a list
}

// textReader decodes the non-null values of a page.
type textReader interface {
	// read fills texts with the next values.
	read(texts []string) error
}

func newColumnReader(c *schema.Column, pages *pageReader, o Options) (*columnReader, error) {
	text, err := newValueText(c, o)
	if err != nil {
		return nil, err
	}
	return &columnReader{
		pages: pages, text: text, bools: c.PhysicalType() == parquet.Types.Boolean, maxLevel: uint32(c.MaxDefinitionLevel()),
		isList: c.MaxRepetitionLevel() > 0,
	}, nil
}

// read fills texts with the values of the next rows.
func (c *columnReader) read(texts []string) error {
	for len(texts) > 0 {
		if c.left == 0 {
			if err := c.nextPage(); err != nil {
				return err
			}
		}
		n := min(len(texts), c.left)
		if err := c.readRows(texts[:n]); err != nil {
			return err
		}
		c.left -= n
		texts = texts[n:]
	}
	return nil
}

// readRows reads rows from the current page. It first reads the non-null values into the front of texts, and then moves
// each value to its row, working backwards.
func (c *columnReader) readRows(texts []string) error {
	if c.levels == nil {
		return c.values.read(texts)
	}
	if len(c.level) < len(texts) {
		c.level = make([]uint32, len(texts))
	}
	level := c.level[:len(texts)]
	if err := c.levels.Read(level); err != nil {
		return err
	}
	nonNull := 0
	for _, l := range level {
		if l == c.maxLevel {
			nonNull++
		}
	}
	if err := c.values.read(texts[:nonNull]); err != nil {
		return err
	}
	for k := len(texts) - 1; k >= 0 && nonNull <= k; k-- {
		texts[k] = ""
		if level[k] == c.maxLevel {
			nonNull--
			texts[k] = texts[nonNull]
		}
	}
	return nil
}

// nextPage reads pages up to the next data page.
func (c *columnReader) nextPage() error {
	for {
		p, err := c.pages.next()
		if err != nil {
			return err
		}
		switch p.kind {
		case dictionaryPage:
			if err := c.readDict(p); err != nil {
				return err
			}
		case dataPageV1:
			return c.startV1(p)
		case dataPageV2:
			return c.startV2(p)
		}
	}
}

// startV1 begins a version 1 data page, in which the levels are length-prefixed.
func (c *columnReader) startV1(p page) (err error) {
	data := p.data
	if c.isList {
		if c.repetitions, data, err = cutLevels(data, p.repetitionEncoding, 1); err != nil {
			return err
		}
	}
	c.levels = nil
	if c.maxLevel > 0 {
		if c.levels, data, err = cutLevels(data, p.definitionEncoding, c.maxLevel); err != nil {
			return err
		}
	}
	return c.start(p.values, p.encoding, data)
}

// cutLevels splits data into the levels at its start and the remaining bytes. maxLevel is the highest possible level.
func cutLevels(data []byte, e parquet.Encoding, maxLevel uint32) (levels *Runs, rest []byte, err error) {
	if e != parquet.Encodings.RLE {
		return nil, nil, fmt.Errorf("%w: the repetition or definition levels use the unsupported encoding %v", errCorrupt, e)
	}
	part, rest, err := cutLengthPrefixed(data)
	return NewRuns(part, levelWidth(maxLevel)), rest, err
}

// startV2 begins a version 2 data page, whose header has the lengths of the levels.
func (c *columnReader) startV2(p page) error {
	if c.isList {
		c.repetitions = NewRuns(p.levels[:p.repetitionBytes], 1)
	}
	c.levels = nil
	if c.maxLevel > 0 {
		c.levels = NewRuns(p.levels[p.repetitionBytes:], levelWidth(c.maxLevel))
	}
	return c.start(p.values, p.encoding, p.data)
}

// start prepares to read the n values of a page. data is the page's content without its definition and repetition
// levels.
func (c *columnReader) start(n int, e parquet.Encoding, data []byte) (err error) {
	c.left = n
	switch {
	case e == parquet.Encodings.RLEDict || e == parquet.Encodings.PlainDict:
		if c.dict == nil {
			return fmt.Errorf("%w: a dictionary is missing", errCorrupt)
		}
		width := 0
		if len(data) > 0 {
			width = int(data[0])
			data = data[1:]
		}
		c.values, err = newIndexed(c.dict, data, width)
	case c.bools && e == parquet.Encodings.Plain:
		c.values = &indexed{[]string{"false", "true"}, packedRuns(data, 1), nil}
	case c.bools && e == parquet.Encodings.RLE:
		var bits []byte
		if bits, _, err = cutLengthPrefixed(data); err == nil {
			c.values, err = newIndexed([]string{"false", "true"}, bits, 1)
		}
	default:
		c.values, err = newPlain(c.text, e, data, c.left)
	}
	return err
}

// readDict decodes the dictionary page. A column chunk has at most one.
func (c *columnReader) readDict(p page) error {
	n := p.values
	if c.dict != nil || n > len(p.data) {
		return fmt.Errorf("%w: a dictionary page of %d values is truncated, or is the second dictionary in its column chunk", errCorrupt, n)
	}
	values, err := newPlain(c.text, parquet.Encodings.Plain, p.data, n)
	if err != nil {
		return err
	}
	c.dict = make([]string, n)
	return values.read(c.dict)
}
