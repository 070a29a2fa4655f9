package lake

import (
	"context"
	"strings"

	"github.com/apache/arrow/go/v17/parquet"

	"cohort/dataplane"
)

// TableColumn describes a column of a stored table.
type TableColumn struct {
	Name string         `json:"name"`
	Type dataplane.Kind `json:"type"`
}

// TablePart is a part of a table: one Parquet blob.
type TablePart struct {
	Hash  string `json:"hash"` // empty if the part has no rows
	Bytes int64  `json:"bytes"`
	Rows  int64  `json:"rows"`
}

// columnsOf returns the names and types of a table's columns.
func columnsOf(t *dataplane.Table) []TableColumn {
	all := make([]TableColumn, len(t.Columns))
	for k, c := range t.Columns {
		all[k] = TableColumn{c.Name, c.Kind}
	}
	return all
}

// emptyTable returns a table with these columns and no rows.
func emptyTable(columns []TableColumn) *dataplane.Table {
	t := &dataplane.Table{}
	for _, c := range columns {
		t.Columns = append(t.Columns, dataplane.Column{Name: c.Name, Kind: c.Type})
	}
	return t
}

// writeTable stores a table as one part. A table without rows needs no blob.
func writeTable(ctx context.Context, b Blobs, t *dataplane.Table) (TablePart, error) {
	p := TablePart{Rows: int64(t.Rows())}
	if p.Rows == 0 {
		return p, nil
	}
	data, err := encodeTable(t)
	if err != nil {
		return p, err
	}
	p.Bytes = int64(len(data))
	p.Hash, err = Write(ctx, b, data)
	return p, err
}

func encodeTable(t *dataplane.Table) ([]byte, error) {
	if err := t.Check(); err != nil {
		return nil, err
	}
	return writeParquet(t, dictionaryProperties(t)...)
}

// dictionaryProperties enables dictionaries for text columns only. Numeric features seldom repeat, and each dictionary
// needs its own compressor.
func dictionaryProperties(t *dataplane.Table) []parquet.WriterProperty {
	props := []parquet.WriterProperty{parquet.WithDictionaryDefault(false)}
	for _, c := range t.Columns {
		if c.Kind == dataplane.KindText {
			props = append(props, parquet.WithDictionaryFor(c.Name, true))
		}
	}
	return props
}

// batchRows is how many rows of a table are decoded at a time.
const batchRows = 1 << 16

// readTable calls visit with the rows of a part, up to batchRows at a time.
func readTable(ctx context.Context, b Blobs, columns []TableColumn, p TablePart, visit func(*dataplane.Table) error) error {
	if p.Hash == "" {
		return nil
	}
	data, err := Read(ctx, b, p.Hash)
	if err != nil {
		return err
	}
	same := func(func(string) bool) []TableColumn { return columns }
	return readParquet(data, p.Rows, batchRows, same, func(t *dataplane.Table) error {
		own := &dataplane.Table{}
		for k, c := range t.Columns {
			for n := range c.Texts {
				c.Texts[n] = strings.Clone(c.Texts[n]) // so that a retained string does not keep its whole page alive
			}
			own.Columns = append(own.Columns, c)
			t.Columns[k] = dataplane.Column{Name: c.Name, Kind: c.Kind}
		}
		return visit(own)
	})
}
