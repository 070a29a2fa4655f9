package decode

import (
	"context"
	"errors"
	"path"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// Directory holds the files that the listing package selected in a directory, bucket or archive. Reading it skips files
// that are not event logs. A file without a header borrows the header of a neighbouring file.
type Directory struct {
	Files   []File         // sorted by name
	Skipped []listing.Skip // files that were not selected
	// Earlier returns the files that earlier extractions have read, which can supply a header to a file that has none.
	// It is called only in that case, and may be nil.
	Earlier func(ctx context.Context) ([]File, error)
}

// File returns the directory as one file that has the rows of all its logs.
func (d *Directory) File(name string) File { return File{Name: name, directory: d} }

// Classify returns the files that are not event logs with the named columns. The arguments names and sequences are the
// same as for Batches. Only the files for which examine returns true are checked. An unreadable file counts as a log,
// so that reading it later reports the error.
func (d *Directory) Classify(ctx context.Context, names [schema.NumFields]string, sequences bool, examine func(name string) bool) (others []listing.Skip, err error) {
	r := newDirectoryReader(ctx, &File{directory: d, sequences: sequences}, names)
	for _, m := range r.members {
		if !examine(m.file.Name) {
			continue
		}
		err := decodeAhead(ctx, names, func(*Batch) error { return ErrEnough }, m.decode)
		if _, isFault := errors.AsType[*dataplane.InputError](err); err != nil && !isFault && !errors.Is(err, errOther) && !errors.Is(err, ErrEnough) {
			return nil, err
		}
		if errors.Is(err, errOther) && m.cause != "" {
			others = append(others, listing.Skip{Name: m.file.Name, Cause: m.cause})
		}
	}
	return others, nil
}

// errOther stops the decoding of a member whose first rows show that it is not an event log, or that it has no header.
var errOther = errors.New("the file is not an event log")

// directoryReader has the state of one pass over a Directory.
type directoryReader struct {
	ctx     context.Context //nolint:containedctx // the struct lives for a single read
	names   [schema.NumFields]string
	members []*member
	earlier func(ctx context.Context) ([]File, error)
	byName  []*member // the members and the earlier files, sorted by name; nil until a file needs to borrow a header
}

// member is a file of a Directory, together with the results of examining its first rows.
type member struct {
	reader   *directoryReader
	file     File
	examined bool          // decoding has finished
	accepted bool          // the file was accepted as a log, so rereading a column does not check it again
	header   []string      // the header, if the file is a log in delimited text
	firstRow []string      // the first row, if the file is delimited text that seems to have no header
	matches  int           // how many of the student, item, skill and answer columns the file has; 0 if it has neither student nor answer
	cause    listing.Cause // why the file is skipped; empty for a blank file
	// The nearest preceding and following files that have their own header; set by directoryReader.link.
	before, after *member
}

func newDirectoryReader(ctx context.Context, of *File, names [schema.NumFields]string) *directoryReader {
	r := &directoryReader{ctx: ctx, names: of.allNames(names), earlier: of.directory.Earlier}
	for _, f := range of.directory.Files {
		f.header = of.header
		f.Keys = of.Keys
		f.names = of.names
		f.skipped = of.skipped
		f.sequences = of.sequences
		f.RawPoints = of.RawPoints
		if f.Encoding == "" {
			f.Encoding = of.Encoding
		}
		r.members = append(r.members, &member{reader: r, file: f})
	}
	return r
}

// decodeDirectory sends the rows of all logs in a directory. If no file looks like a log, it decodes the files anyway,
// to get an error that says which columns are missing.
func (f *File) decodeDirectory(s *sender) error {
	members := newDirectoryReader(s.ctx, f, s.names).members
	var others []*member
	for _, m := range members {
		if err := m.decode(s); errors.Is(err, errOther) {
			others = append(others, m)
		} else if err != nil {
			return err
		}
	}
	if len(others) == len(members) && f.member != nil { // f is an archive inside a directory, and it contains no logs
		f.member.cause = listing.NoColumns
		return errOther
	}
	skipped := slices.Clone(f.directory.Skipped)
	if len(others) == len(members) {
		if err := decodeAll(s, members); err != nil {
			return err
		}
		others = nil
	}
	for _, m := range others {
		if m.cause != "" {
			skipped = append(skipped, listing.Skip{Name: m.file.Name, Cause: m.cause})
		}
	}
	return f.reportSkipped(s, skipped)
}

// decodeAll decodes members without checking that they are logs. It starts with the members that most resemble a log.
func decodeAll(s *sender, members []*member) error {
	rank := func(m *member) int {
		if listing.HasTableEnding(m.file.Name) {
			return 2*m.matches + 1
		}
		return 2 * m.matches
	}
	slices.SortStableFunc(members, func(a, b *member) int { return rank(b) - rank(a) })
	for _, m := range members {
		if m.cause == "" {
			continue
		}
		if err := m.file.decode(s); err != nil {
			return err
		}
	}
	return nil
}

// reportSkipped adds files to the list of skipped files that Batches returns. Before schema.ExportRules, it only
// mentions their names in the format description, because older releases cannot decode that list.
func (f *File) reportSkipped(s *sender, files []listing.Skip) error {
	if f.Rules.Before(schema.ExportRules) {
		var names []string
		for _, file := range files {
			names = append(names, path.Base(file.Name))
		}
		return s.sendForm(leftOut("file", names))
	}
	if f.skipped != nil {
		*f.skipped = append(*f.skipped, files...)
	}
	return nil
}

// decode sends the rows of the member. It returns errOther, and sends nothing, if the member is not a log.
func (m *member) decode(s *sender) error {
	err := m.decodeChecked(s)
	if !errors.Is(err, errOther) || m.firstRow == nil || m.file.header != nil {
		return err
	}
	part := m.file
	if part.lentHeader, err = m.borrowHeader(); err != nil {
		return err
	}
	if err := part.decode(s); err != nil {
		return err
	}
	return s.sendForm("files without a header row have the columns of the neighbouring file")
}

// decodeChecked decodes the member with the checks of checkHeader and checkJSON.
func (m *member) decodeChecked(s *sender) error {
	checked := m.file
	checked.member = m
	err := checked.decode(s)
	if _, isFault := errors.AsType[*dataplane.InputError](err); isFault && !m.accepted && m.isForeign() {
		err = errOther
	}
	m.examined = true
	return err
}
