package decode

import (
	"context"
	"strings"

	"cohort/dataplane/table/schema"
)

// Sample examines the first limit rows of a file, and returns the trimmed values of the named columns. It omits rows
// that are invalid or skipped. mapped lists the mapped columns, which identify the header and the logs of a directory.
// Sample ignores errors, because reading the log reports them.
func (f *File) Sample(ctx context.Context, mapped, names [schema.NumFields]string, limit int) (rows []schema.Values) {
	file := *f
	file.names = mapped
	fields := schema.NamedFields(names)
	examined := 0
	collect := func(b *Batch) error {
		for k := 0; k < b.N && examined < limit; k++ {
			examined++
			if b.Faults[k] != nil || b.Left[k] != "" {
				continue
			}
			if rows == nil {
				rows = make([]schema.Values, 0, min(limit, b.N))
			}
			rows = append(rows, schema.Values{})
			v := &rows[len(rows)-1]
			b.Values(k, v)
			for _, field := range fields {
				v[field] = strings.Clone(strings.TrimSpace(v[field]))
			}
		}
		if examined == limit {
			return ErrEnough
		}
		return nil
	}
	_ = decodeAhead(ctx, names, collect, file.decode)
	return rows
}

// Header returns the names of all columns in the batch's table, or nil if the format has no header row.
func (b *Batch) Header() []string {
	if b.mapping == nil {
		return nil
	}
	return b.mapping.allColumns
}
