package decode

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"path"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// Search reads every part of a file, including the rows, sheets and archive entries that an import skips. Its callbacks run on
// the caller's goroutine, and may get text that is not UTF-8.
type Search struct {
	// Names has the log's columns, by which its header is recognised. Without a student column, the whole file is read as text.
	Names [schema.NumFields]string
	// Student is called with the values of FieldStudent and FieldSite in each row.
	Student func(id, site string)
	// Text is called with the parts that have no student column, such as malformed rows, titles and other tables.
	Text func(text string)

	unreadable error // the first input error of a part that was not read to its end
}

// Run searches a file. If any part cannot be read, Run searches the other parts and then returns an *InputError.
func (q *Search) Run(ctx context.Context, f File) error {
	s := &sender{ctx: ctx, names: q.columnsToRead(), free: make(chan *Batch, 1), search: q}
	s.send = func(c chunk) bool {
		q.visitBatch(c.rows)
		select {
		case s.free <- c.rows:
		default:
		}
		return ctx.Err() == nil
	}
	f.names = q.Names
	err := f.searchPart(s, f.decode)
	return cmp.Or(ctx.Err(), err, q.unreadable)
}

// columnsToRead omits the other columns, so that their errors cannot hide a student. A student such as $file or $row exists
// only in a log, which has all columns.
func (q *Search) columnsToRead() [schema.NumFields]string {
	student := q.Names[schema.FieldStudent]
	if slices.ContainsFunc(schema.OperandNames(student), schema.IsVirtual) {
		return q.Names
	}
	return [schema.NumFields]string{schema.FieldStudent: student, schema.FieldSite: q.Names[schema.FieldSite]}
}

func (q *Search) visitBatch(b *Batch) {
	var v schema.Values
	for k := range b.N {
		b.Values(k, &v)
		q.Student(v[schema.FieldStudent], v[schema.FieldSite])
	}
}

// searchPart reads a file or an archive entry with decode, or as text if that fails.
func (f *File) searchPart(s *sender, decode func(*sender) error) error {
	if s.names[schema.FieldStudent] == "" {
		return f.searchText(s)
	}
	s.needsText = false
	err := decode(s)
	if err != nil && !isProbeResult(err) {
		return err
	}
	if err != nil || s.needsText {
		s.needsText = false
		return f.searchText(s)
	}
	return nil
}

// searchArchive searches all entries of an archive.
func (f *File) searchArchive(s *sender, archive *zip.Reader) error {
	dir := *f
	dir.directory = &Directory{}
	for _, z := range archive.File {
		if z.UncompressedSize64 > 0 {
			dir.directory.Files = append(dir.directory.Files, f.entry(z))
		}
	}
	slices.SortFunc(dir.directory.Files, func(a, b File) int { return cmp.Compare(a.Name, b.Name) })
	for _, m := range newDirectoryReader(s.ctx, &dir, s.names).members {
		err := m.file.searchPart(s, m.searchRows)
		_, isInput := errors.AsType[*dataplane.InputError](err)
		switch {
		case err != nil && !isInput:
			return err
		case !listing.IsAuxiliary(path.Base(m.file.Name)): // checksums and file attributes are binary, but have no students
			s.search.unreadable = cmp.Or(s.search.unreadable, err)
		}
	}
	return nil
}

// searchRows is like decode, but also reads a table that has only the student column, such as a class list.
func (m *member) searchRows(s *sender) error {
	err := m.decode(s)
	fitsAnyJSON := schema.HasAlternatives(s.names[schema.FieldStudent])
	if errors.Is(err, errNotLog) && !fitsAnyJSON {
		return m.file.decode(s)
	}
	return err
}

// searchCells passes the cells of a row without a student column to the search, if there is a search.
func (s *sender) searchCells(cells ...[]byte) {
	if s.search == nil {
		return
	}
	for _, cell := range cells {
		s.search.Text(string(cell))
	}
}
