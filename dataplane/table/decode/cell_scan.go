package decode

import (
	"context"
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
)

// A CellScan rereads some columns in all logs of an input.
type CellScan struct {
	Mapped      [schema.NumFields]string // all mapped columns, which identify the headers and the logs of a directory
	Names       [schema.NumFields]string // the columns to read
	Sequences   bool                     // each row holds a list of answers
	WithEarlier bool                     // also read Directory.Earlier
}

// Run calls visit with each cell and the name of its file. It omits rows that are invalid or skipped.
func (c CellScan) Run(ctx context.Context, files []File, visit func(file, text string)) error {
	files = slices.Clone(files)
	for k := range files {
		f := &files[k]
		f.names = c.Mapped
		f.TrustsEncoding = true // earlier files may be older than data.encoding, and the main read checks the new files
		if !c.WithEarlier || f.directory == nil || f.directory.Earlier == nil {
			continue
		}
		earlier, err := f.directory.Earlier(ctx)
		if err != nil {
			return err
		}
		all := slices.Concat(earlier, f.directory.Files)
		slices.SortStableFunc(all, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
		f.directory = &Directory{Files: all}
	}

	fields := schema.NamedFields(c.Names)
	var cells []string
	_, err := Batches(ctx, files, c.Names, c.Sequences, func(b *Batch) error {
		if b.N == 0 {
			return nil
		}
		for _, field := range fields {
			cells = b.AppendColumn(cells[:0], field)
			for k, text := range cells {
				if b.Faults[k] == nil && b.Left[k] == "" {
					visit(b.File, text)
				}
			}
		}
		return nil
	})
	return err
}
