// Package export streams a dataset's answers or a feature table as Parquet or CSV, for downloads and for exec stages.
// See DESIGN.md.
package export

import (
	"context"
	"fmt"
	"io"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
)

// The formats of an export.
const (
	CSV     = "csv"
	Parquet = "parquet"
)

// Table is a stored table that can be exported: *Answers or *Features.
type Table interface {
	columns() []parquet.Field
	writeRows(ctx context.Context, out encoder, erased dataplane.Forgotten) error
}

// Write writes a table as one file, without the rows of the erased students. erased may be nil.
func Write(ctx context.Context, w io.Writer, t Table, format string, erased dataplane.Forgotten) error {
	out, err := newEncoder(w, t.columns(), format)
	if err != nil {
		return err
	}
	if err := t.writeRows(ctx, out, erased); err != nil {
		return err
	}
	return out.close()
}

// encoder writes a file cell by cell, in the order of the columns. An empty text and NaN become nulls.
type encoder interface {
	addText(s string)
	addInt(v int64, valid bool) // also for timestamps
	addFloat(v float64)
	endRow() error
	close() error
}

func newEncoder(w io.Writer, columns []parquet.Field, format string) (encoder, error) {
	switch format {
	case CSV:
		return newCSVEncoder(w, columns), nil
	case Parquet:
		return newParquetEncoder(w, columns)
	}
	return nil, fmt.Errorf("a table cannot be written as %q: use parquet or csv", format)
}

func isErased(erased dataplane.Forgotten, mask, student string) bool {
	return erased != nil && erased.FindMasked(mask, student) != ""
}
