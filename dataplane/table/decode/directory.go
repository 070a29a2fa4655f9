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
		if err != nil && !isProbeResult(err) {
			return nil, err
		}
		if errors.Is(err, errNotLog) && m.cause != "" { // a blank file has no cause, and is not reported
			others = append(others, listing.Skip{Name: m.file.Name, Cause: m.cause})
		}
	}
	return others, nil
}

// isProbeResult reports whether an error is a normal outcome of reading only the first rows of a file, as opposed to an
// I/O failure.
func isProbeResult(err error) bool {
	_, isInput := errors.AsType[*dataplane.InputError](err)
	return isInput || errors.Is(err, errNotLog) || errors.Is(err, ErrEnough)
}

// errNotLog stops the decoding of a member whose first rows show that it is not an event log, or that it has no header.
var errNotLog = errors.New("the file is not an event log")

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

// newDirectoryReader returns a reader for the files of dir, which inherit its settings.
func newDirectoryReader(ctx context.Context, dir *File, names [schema.NumFields]string) *directoryReader {
	r := &directoryReader{ctx: ctx, names: dir.allNames(names), earlier: dir.directory.Earlier}
	for _, f := range dir.directory.Files {
		f.onHeader = dir.onHeader
		f.listed = dir.listed
		f.Keys = dir.Keys
		f.names = dir.names
		f.skipped = dir.skipped
		f.sequences = dir.sequences
		f.RawPoints = dir.RawPoints
		f.Missing = dir.Missing
		f.Outcomes = dir.Outcomes
		f.FixedEncoding = dir.FixedEncoding
		f.TrustsEncoding = f.TrustsEncoding || dir.TrustsEncoding
		if f.Encoding == "" {
			f.Encoding = dir.Encoding
		}
		r.members = append(r.members, &member{reader: r, file: f})
	}
	return r
}

// decodeDirectory sends the rows of all logs in a directory. If no file looks like a log, it decodes the files anyway,
// to get an error that says which columns are missing.
func (f *File) decodeDirectory(s *sender) error {
	members := newDirectoryReader(s.ctx, f, s.names).members
	var nonLogs []*member
	for _, m := range members {
		err := m.decode(s)
		switch {
		case errors.Is(err, errNotLog):
			nonLogs = append(nonLogs, m)
		case err != nil:
			return err
		}
	}

	hasLog := len(nonLogs) < len(members)
	if !hasLog && f.member != nil { // f is an archive inside a directory
		f.member.cause = listing.NoColumns
		return errNotLog
	}
	if !hasLog {
		if err := decodeAll(s, members); err != nil {
			return err
		}
		nonLogs = nil
	}

	skipped := slices.Clone(f.directory.Skipped)
	for _, m := range nonLogs {
		if m.cause != "" {
			skipped = append(skipped, listing.Skip{Name: m.file.Name, Cause: m.cause})
		}
	}
	return f.reportSkipped(s, skipped)
}

// decodeAll decodes members without checking that they are logs. It starts with the members that most resemble a log.
func decodeAll(s *sender, members []*member) error {
	rank := func(m *member) int { // the file extension only breaks ties
		if listing.HasTableExtension(m.file.Name) {
			return 2*m.matches + 1
		}
		return 2 * m.matches
	}
	slices.SortStableFunc(members, func(a, b *member) int { return rank(b) - rank(a) })
	for _, m := range members {
		if m.cause == "" { // a blank file
			continue
		}
		if err := m.file.decode(s); err != nil {
			return err
		}
	}
	return nil
}

// reportSkipped adds files to the list of skipped files that Batches returns. Before schema.ExportRules, it only
// mentions their names in the format description.
func (f *File) reportSkipped(s *sender, files []listing.Skip) error {
	if f.Rules.Before(schema.ExportRules) {
		var names []string
		for _, file := range files {
			names = append(names, path.Base(file.Name))
		}
		return s.sendForm(describeSkipped("file", names))
	}
	if f.skipped != nil {
		*f.skipped = append(*f.skipped, files...)
	}
	return nil
}

// decode sends the rows of the member. If the member is delimited text without a header, it is decoded again with the
// header of a neighbouring file. decode returns errNotLog, and sends nothing, if the member is not a log or no header
// fits.
func (m *member) decode(s *sender) error {
	err := m.decodeChecked(s)
	mayLackHeader := errors.Is(err, errNotLog) && m.firstRow != nil
	if !mayLackHeader || m.file.onHeader != nil {
		return err
	}

	header, err := m.borrowHeader()
	if err != nil {
		return err
	}
	part := m.file
	part.borrowedHeader = header
	if err := part.decode(s); err != nil {
		return err
	}
	return s.sendForm("files without a header row have the columns of the neighbouring file")
}

// decodeChecked decodes the member with the checks of checkHeader and checkJSON. It replaces an input error with
// errNotLog if the member was not accepted as a log and isSkippable is true.
func (m *member) decodeChecked(s *sender) error {
	checked := m.file
	checked.member = m
	err := checked.decode(s)
	_, isInput := errors.AsType[*dataplane.InputError](err)
	if isInput && !m.accepted && m.isSkippable() {
		err = errNotLog
	}
	m.examined = true
	return err
}
