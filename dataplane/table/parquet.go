package table

import (
	"io"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
	"cohort/dataplane/table/value"
)

// decodeParquet sends the rows of a Parquet file, which is read at any place.
func (f *File) decodeParquet(s *sender, content io.ReaderAt, size int64) error {
	p, err := parquet.Open(f.Name, content, size)
	if err != nil {
		return err
	}
	p.Typed = !f.BelowLevel10
	if err := f.tellHeader(p.Columns()); err != nil {
		return err
	}
	if err := f.refuseWide(s.names); err != nil {
		return err
	}
	var columns [NumFields]int
	for field, name := range s.names {
		if columns[field] = -1; name == "" {
			continue
		}
		if columns[field], err = f.parquetColumn(p, Field(field), name); err != nil {
			return err
		}
	}
	first := int64(1)
	for k := range p.RowGroups() {
		g, err := p.RowGroup(k, columns[:])
		if err != nil {
			return err
		}
		for left := g.Rows; left > 0; {
			b := s.batch()
			b.file, b.first, b.n = f.Name, first, int(min(left, batchRows))
			if err := g.Read(b.n, b.texts[:]); err != nil {
				return err
			}
			if !s.send(chunk{rows: b}) {
				return s.ctx.Err()
			}
			left, first = left-int64(b.n), first+int64(b.n)
		}
	}
	return nil
}

// parquetColumn returns the number of a column by its path. Only the skills may be a list.
func (f *File) parquetColumn(p *parquet.File, field Field, name string) (int, error) {
	key, names := f.fieldKeys()[field], p.Columns()
	k, err := findColumn(f.Name, key, name, names)
	if k < 0 && field == FieldSkill {
		if k := p.FindList(value.Name(name)); k >= 0 {
			return k, nil
		}
	}
	if k < 0 {
		for _, n := range names {
			if strings.HasPrefix(n, name+".") {
				return 0, &dataplane.InputError{File: f.Name, Column: name, Text: "is a nested value, but " + key + " needs a single value. The file has " + strings.Join(names, ", ")}
			}
		}
	}
	if err != nil {
		return 0, err
	}
	if depth := p.ListDepth(k); depth > 1 || depth == 1 && field != FieldSkill {
		return 0, &dataplane.InputError{File: f.Name, Column: name, Text: "is a list, but " + key + " needs a single value"}
	}
	return k, nil
}
