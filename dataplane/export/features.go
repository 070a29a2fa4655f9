package export

import (
	"context"
	"fmt"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// Features is a table of a feature set.
type Features struct {
	blobs lake.Blobs
	set   *lake.FeatureSet
	table *lake.FeatureTable
}

// FindFeatures returns the table with the given name, or an error that lists the tables of the set.
func FindFeatures(b lake.Blobs, set *lake.FeatureSet, name string) (*Features, error) {
	if table := set.Table(name); table != nil {
		return &Features{blobs: b, set: set, table: table}, nil
	}
	var names []string
	for _, t := range set.Tables {
		names = append(names, t.Name)
	}
	return nil, fmt.Errorf("the feature set has no table %q; it has %s", name, strings.Join(names, ", "))
}

func (f *Features) columns() (all []parquet.Field) {
	for _, c := range f.table.Columns {
		field := parquet.Field{Name: c.Name}
		switch {
		case c.Type == dataplane.KindFloat:
			field.Type = parquet.Float64
		case c.Type == dataplane.KindInt && isTimeColumn(c.Name):
			field.Type = parquet.TimestampMicros
		case c.Type == dataplane.KindInt:
			field.Type = parquet.Int64
		}
		all = append(all, field)
	}
	return all
}

// isTimeColumn reports whether a column of integers has the times of answers.
func isTimeColumn(name string) bool { return strings.HasSuffix(name, "_time") }

func (f *Features) writeRows(ctx context.Context, out encoder, erased dataplane.Forgotten) error {
	student := ""
	isOmitted := false
	return f.table.Scan(ctx, f.blobs, func(rows *dataplane.Table) error {
		for row, key := range rows.Columns[0].Texts {
			if f.table.ByStudent() && key != student {
				student = key
				isOmitted = isErased(erased, f.set.Mask, student)
			}
			if isOmitted {
				continue
			}
			if err := writeFeatureRow(out, rows, row); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}

func writeFeatureRow(out encoder, rows *dataplane.Table, row int) error {
	for k := range rows.Columns {
		switch c := &rows.Columns[k]; c.Kind {
		case dataplane.KindText:
			out.addText(c.Texts[row])
		case dataplane.KindInt:
			out.addInt(c.Ints[row], !isTimeColumn(c.Name) || value.IsPlausibleDate(c.Ints[row]))
		case dataplane.KindFloat:
			out.addFloat(c.Floats[row])
		}
	}
	return out.endRow()
}
